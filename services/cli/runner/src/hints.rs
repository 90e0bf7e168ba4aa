//! Names the flags that may help a command that has failed in the sandbox.

use crate::output::Printed;

/// How shells, Python, Node.js and Ruby report a file that the sandbox does not show.
const MISSING: [&str; 7] = [
    "No such file",
    ": not found",
    "command not found",
    "No module named",
    "Cannot find module",
    "Cannot find package",
    "cannot load such file",
];
/// How a program that ignores the proxy reports that it has no network.
const OFFLINE: [&str; 5] = [
    "Network is unreachable",
    "failure in name resolution",
    "Could not resolve host",
    "EAI_AGAIN",
    "ENETUNREACH",
];
/// How clients report that a proxy has refused them, in lower case.
const REFUSED: [&str; 4] = ["403", "forbidden", "proxy", "tunnel"];
const ADVICE: [(&[&str], &str); 3] = [
    (
        &MISSING,
        "if the missing file is on the runner's machine, show it to the sandbox with --mount PATH",
    ),
    (
        // A file that is shown by itself is a mount point, which is busy for `rm` and `sed -i`.
        &["Read-only file system", "Device or resource busy"],
        "the sandbox cannot change the machine's files, even with --mount. Write to the task's \
         directory, or use --no-sandbox",
    ),
    (
        &OFFLINE,
        "the sandbox reaches only the hosts of --egress HOST:PORT, and only through HTTPS_PROXY",
    ),
];

/// One line for each kind of failure that the output shows.
pub fn of(printed: &Printed) -> impl Iterator<Item = String> {
    let text = printed.ends();
    let found = ADVICE.iter();
    let found = found.filter(move |(signs, _)| signs.iter().any(|it| text.contains(it)));
    found.map(|it| it.1.to_owned())
}

/// Whether the output suggests that a refused connection caused the failure.
pub fn blames_proxy(printed: &Printed) -> bool {
    let text = printed.ends().to_lowercase();
    REFUSED.iter().any(|it| text.contains(it))
}
