//! What a call costs beside its text: audio, OpenAI's image tool and Gemini's Maps.

pub mod audio;
pub mod images;

use serde::Serialize;

use crate::gemini;
use crate::request::ModelRequest;
use crate::usage::OtherModel;

/// What to hold money for, as `devart_private.with_media_costs` takes it.
#[derive(Default, PartialEq, Serialize)]
pub struct Expected {
    audio_input_tokens: u64,
    has_audio_output: bool,
    has_maps: bool,
    image: Option<OtherModel>,
}

/// What a request can cost beside its text, if anything.
pub fn expected(request: &ModelRequest) -> Option<Expected> {
    let expected = Expected {
        audio_input_tokens: audio::input_tokens(request),
        has_audio_output: audio::is_requested(request),
        has_maps: gemini::usage::offers_maps(request),
        image: images::expected(request),
    };
    (expected != Expected::default()).then_some(expected)
}
