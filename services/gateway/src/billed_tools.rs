//! The tools in a request that its provider runs, and bills for each use.

use std::collections::BTreeSet;

use crate::endpoint::Endpoint;
use crate::request::ModelRequest;
use crate::usage;
use crate::walk::{Found, Place};

/// The beginning of a tool's type or option, without underscores, and the unit of its usage.
const UNITS: [(&str, &str); 5] = [
    ("filesearch", "file_search"),
    ("codeinterpreter", "code_interpreter"),
    ("websearch", "web_search"),
    ("googlesearch", "web_search"),
    ("googlemaps", "maps_search"),
];

/// The units that a request's tools can be charged in.
pub fn units(request: &ModelRequest, found: &[Found]) -> BTreeSet<&'static str> {
    let unit = |it: &Found| {
        let name = match it.place {
            Place::ToolType | Place::ReferencedType => it.text(),
            Place::Fetch if !it.json.starts_with("null") => it.name,
            _ => return None,
        };
        let name = name.replace('_', "").to_ascii_lowercase();
        let known = UNITS.iter().find(|(start, _)| name.starts_with(start));
        known.map(|(_, unit)| *unit)
    };
    let searches = request.route == Endpoint::Chat && usage::always_searches(&request.model);
    let units = found.iter().filter_map(unit);
    units.chain(searches.then_some("web_search")).collect()
}
