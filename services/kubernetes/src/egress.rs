//! Translates a sandbox's egress list into network policy rules.
//!
//! Network policies match addresses, not names. So names are resolved when the sandbox is created
//! and written to its hosts file. The sandbox then needs no DNS, which it could use to leak data.

use std::collections::{BTreeMap, BTreeSet};
use std::net::IpAddr;

use devart_kit::sandbox::{Egress, Network, RunnerError, Target, is_own};
use k8s_openapi::api::core::v1::{Service, ServicePort};
use k8s_openapi::apimachinery::pkg::util::intstr::IntOrString;
use kube::Api;
use serde_json::{Value, json};

use crate::cluster::Cluster;
use crate::cluster_addresses::is_api;
use crate::network::{exceptions, is_of_machine};
use crate::refusal::in_words;

/// A sandbox's resolved egress list.
#[derive(Debug, Default)]
pub struct Reach {
    /// Rules of a network policy.
    pub rules: Vec<Value>,
    /// The host names of each address.
    names: BTreeMap<IpAddr, BTreeSet<String>>,
}

impl Reach {
    /// Resolves an egress list. `own` has the cluster's networks, to which a host name grants no
    /// access. It is `None` if the bridge may not list them.
    ///
    /// # Errors
    /// When an entry cannot be resolved, or is never allowed.
    pub async fn of(
        cluster: &Cluster,
        egress: &[String],
        own: Option<&[Network]>,
    ) -> Result<Self, RunnerError> {
        let listed = Egress::read(egress)?;
        let mut reach = Self::default();
        for target in listed.targets() {
            match target {
                Target::Network(network) => {
                    reach.rules.push(open(*network, own)?);
                }
                Target::Address(address, _) if is_own(*address) => {
                    return Err(own_address(&address.to_string()));
                }
                Target::Address(address, port) => reach.add_addresses(&[*address], *port),
                Target::Name(name, port) => match service_name(name) {
                    Some((service, namespace)) => {
                        let service = find_service(cluster, service, namespace).await?;
                        reach.add_service(name, namespace, &service, *port)?;
                    }
                    None => {
                        let own = own.ok_or_else(unknown_surroundings)?;
                        let is_inner = |address| own.iter().any(|it| it.contains(address));
                        let addresses = listed.look_up(name, *port, is_inner).await?;
                        reach.add_addresses(&addresses, *port);
                        for address in addresses {
                            reach.name(address, name);
                        }
                    }
                },
            }
        }
        Ok(reach)
    }

    /// The pod's `hostAliases`.
    pub fn hosts(&self) -> Value {
        let entries = self.names.iter();
        entries
            .map(|(address, names)| json!({"ip": address, "hostnames": names}))
            .collect()
    }

    fn add_addresses(&mut self, addresses: &[IpAddr], port: u16) {
        let to = addresses.iter().map(|it| block(*it)).collect();
        self.rules.push(rule(to, json!(port)));
    }

    /// Allows both a service's pods and its cluster IP. Most clusters apply policies after
    /// translating the service address, and some before.
    fn add_service(
        &mut self,
        host: &str,
        namespace: &str,
        service: &Service,
        port: u16,
    ) -> Result<(), RunnerError> {
        let spec = service.spec.clone().unwrap_or_default();
        let ports = spec.ports.unwrap_or_default();
        // The service may have a UDP port with the same number.
        let is_meant = |it: &&ServicePort| {
            it.port == i32::from(port) && it.protocol.as_deref().is_none_or(|it| it == "TCP")
        };
        let Some(target) = ports.iter().find(is_meant) else {
            return Err(RunnerError::Refused(format!("{host} has no port {port}")));
        };
        // A headless service has the cluster IP "None".
        let Some(address) = spec.cluster_ip.and_then(|it| it.parse().ok()) else {
            let words = format!("{host} has no cluster IP address");
            return Err(RunnerError::Refused(words));
        };
        // An empty selector would match all pods.
        if let Some(labels) = spec.selector.filter(|it| !it.is_empty()) {
            let pods = json!({
                "namespaceSelector": {"matchLabels": {"kubernetes.io/metadata.name": namespace}},
                "podSelector": {"matchLabels": labels},
            });
            self.rules.push(rule(vec![pods], target_port(target)));
        }
        self.rules.push(rule(vec![block(address)], json!(port)));
        self.name(address, host);
        Ok(())
    }

    fn name(&mut self, address: IpAddr, host: &str) {
        self.names
            .entry(address)
            .or_default()
            .insert(host.to_owned());
    }
}

/// The rule that allows a network, minus its protected ranges. `own` is as for [`Reach::of`].
fn open(network: Network, own: Option<&[Network]>) -> Result<Value, RunnerError> {
    if is_of_machine(network) {
        return Err(own_address(&network.to_string()));
    }
    if own.is_none() && network.is_internet() {
        return Err(unknown_surroundings());
    }
    let mut block = json!({"cidr": network.to_string()});
    let exceptions = exceptions(network, own.unwrap_or_default());
    if !exceptions.is_empty() {
        block["except"] = json!(exceptions);
    }
    Ok(json!({"to": [{"ipBlock": block}]}))
}

async fn find_service(
    cluster: &Cluster,
    name: &str,
    namespace: &str,
) -> Result<Service, RunnerError> {
    if is_api(name, namespace) {
        let words = "a sandbox may not access the API of its own cluster";
        return Err(RunnerError::Refused(words.to_owned()));
    }
    let services: Api<Service> = Api::namespaced(cluster.client(), namespace);
    services.get(name).await.map_err(in_words)
}

fn own_address(what: &str) -> RunnerError {
    RunnerError::Refused(format!(
        "{what} is a local address or a service reserved for the host"
    ))
}

fn unknown_surroundings() -> RunnerError {
    let words = "egress to host names or the internet requires permission for the bridge to \
         list the nodes and networks of the cluster (kubectl apply -k services/deploy/kubernetes)";
    RunnerError::Later(words.to_owned())
}

fn block(address: IpAddr) -> Value {
    json!({"ipBlock": {"cidr": Network::from(address).to_string()}})
}

fn rule(to: Vec<Value>, port: Value) -> Value {
    json!({"to": to, "ports": [{"protocol": "TCP", "port": port}]})
}

/// Parses a cluster service host such as `api.devart.svc` into its name and namespace.
fn service_name(host: &str) -> Option<(&str, &str)> {
    let host = host.strip_suffix(".cluster.local").unwrap_or(host);
    let (name, namespace) = host.strip_suffix(".svc")?.split_once('.')?;
    (!namespace.contains('.')).then_some((name, namespace))
}

/// The port that a service's pods listen on, as a number or a name.
fn target_port(port: &ServicePort) -> Value {
    match &port.target_port {
        Some(IntOrString::String(name)) => json!(name),
        Some(IntOrString::Int(number)) if *number != 0 => json!(number),
        _ => json!(port.port),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn service(spec: Value) -> Service {
        serde_json::from_value(json!({"spec": spec})).expect("a service")
    }

    #[test]
    fn service_egress_covers_its_pods_and_address() {
        let service = service(json!({
            "clusterIP": "10.96.0.7",
            "selector": {"app": "api"},
            "ports": [
                {"port": 80, "targetPort": "quic", "protocol": "UDP"},
                {"port": 80, "targetPort": "http", "protocol": "TCP"},
            ],
        }));
        let mut reach = Reach::default();
        let added = reach.add_service("api.devart.svc", "devart", &service, 80);
        assert_eq!(added, Ok(()));
        let to = &reach.rules[0]["to"][0];
        assert_eq!(to["podSelector"]["matchLabels"]["app"], "api");
        assert_eq!(reach.rules[0]["ports"][0]["port"], "http");
        assert_eq!(
            reach.rules[1],
            rule(vec![block([10, 96, 0, 7].into())], json!(80))
        );
        let hosts = json!([{"ip": "10.96.0.7", "hostnames": ["api.devart.svc"]}]);
        assert_eq!(reach.hosts(), hosts);
        let refused = reach.add_service("api.devart.svc", "devart", &service, 81);
        assert!(matches!(refused, Err(RunnerError::Refused(_))));
    }

    #[test]
    fn service_without_a_selector_allows_no_pods() {
        let of = |address: &str| service(json!({"clusterIP": address, "ports": [{"port": 80}]}));
        let mut reach = Reach::default();
        let added = reach.add_service("a.b.svc", "b", &of("10.96.0.7"), 80);
        assert_eq!(added, Ok(()));
        assert_eq!(reach.rules.len(), 1, "its address alone");
        let headless = reach.add_service("a.b.svc", "b", &of("None"), 80);
        assert!(matches!(headless, Err(RunnerError::Refused(_))));
    }

    #[test]
    fn internet_egress_requires_known_cluster_addresses() {
        let network = |cidr| Network::read(cidr).expect("a network");
        let own = [network("203.0.113.50/32")];
        assert!(open(network("0.0.0.0/0"), Some(&own)).is_ok());
        let unknown = open(network("0.0.0.0/0"), None);
        assert!(matches!(unknown, Err(RunnerError::Later(_))), "{unknown:?}");
        assert!(open(network("10.1.0.0/16"), None).is_ok());
    }

    #[test]
    fn services_are_distinguished_from_other_hosts() {
        assert_eq!(service_name("api.devart.svc"), Some(("api", "devart")));
        let whole = service_name("api.devart.svc.cluster.local");
        assert_eq!(whole, Some(("api", "devart")));
        for host in [
            "example.org",
            "svc",
            "a.svc",
            "a.b.c.svc",
            "svc.example.org",
        ] {
            assert_eq!(service_name(host), None, "{host}");
        }
    }
}
