//! The variables that a sandbox adds to those of its commands.

use std::ffi::OsString;
use std::path::PathBuf;

use crate::proxy;
use crate::wire::PROXY;

const JAVA_OPTIONS: &str = "JAVA_TOOL_OPTIONS";

/// The sandbox's own variables.
#[derive(Clone)]
pub struct Variables {
    /// A writable folder, as the command sees it.
    pub home: PathBuf,
    /// These apply unless the command sets them.
    pub defaults: Vec<(OsString, OsString)>,
}

impl Variables {
    /// Adds them to a list in which the last value of a name counts.
    pub(crate) fn apply(&self, environment: &mut Vec<(OsString, OsString)>) {
        let own = environment.iter().rfind(|it| it.0 == JAVA_OPTIONS);
        let java = java_options(own.and_then(|it| it.1.to_str()).unwrap_or_default());
        let texts = proxy::environment().chain([
            ("USER", "nobody".to_owned()),
            ("LOGNAME", "nobody".to_owned()),
            ("NODE_USE_ENV_PROXY", "1".to_owned()),
            ("YARN_HTTP_PROXY", format!("http://{PROXY}")),
            ("YARN_HTTPS_PROXY", format!("http://{PROXY}")),
            (JAVA_OPTIONS, java),
        ]);
        environment.splice(..0, self.defaults.clone());
        environment.extend(texts.map(|(name, value)| (name.into(), value.into())));
        environment.push(("HOME".into(), self.home.clone().into()));
    }
}

/// Java ignores `HTTPS_PROXY`, and Maven ignores Java's proxy unless it is told to use it.
///
/// Maven 3.10 warns about that for each download. It also asks every repository that a dependency
/// names for a list of its contents, which would be reported as a host that the build needs.
fn java_options(own: &str) -> String {
    let (host, port) = PROXY.split_once(':').unwrap_or_default();
    let proxy = format!(
        "-Dhttp.proxyHost={host} -Dhttp.proxyPort={port} -Dhttps.proxyHost={host} \
         -Dhttps.proxyPort={port} -Daether.connector.http.useSystemProperties=true \
         -Daether.transport.apache.useSystemProperties=true \
         -Dorg.slf4j.simpleLogger.log.org.eclipse.aether.transport.apache.ApacheTransporter=error \
         -Daether.remoteRepositoryFilter.prefixes.resolvePrefixFiles=false"
    );
    match own.contains(&proxy) {
        true => own.to_owned(),
        false => format!("{proxy} {own}"),
    }
}
