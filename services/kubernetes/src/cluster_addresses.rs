//! Finds the addresses of the cluster's nodes, pods, services and API server. Most are private, but
//! some clouds assign public ones, and an egress host name must not grant access to those either.

use std::net::IpAddr;

use devart_kit::sandbox::{Network, RunnerError};
use k8s_openapi::api::core::v1::Node;
use k8s_openapi::api::discovery::v1::EndpointSlice;
use k8s_openapi::api::networking::v1::ServiceCIDR;
use kube::Api;
use kube::api::ListParams;
use tokio::net::lookup_host;

use crate::cluster::Cluster;
use crate::refusal::if_allowed;

/// The name of the API server's service, in the namespace `default`.
const API: &str = "kubernetes";

/// Returns the cluster's networks, or `None` if the bridge may not list them.
///
/// # Errors
/// When the cluster does not respond.
pub async fn look(cluster: &Cluster, nodes: &[Node]) -> Result<Option<Vec<Network>>, RunnerError> {
    let (services, api) = (services(cluster).await?, api(cluster).await?);
    let (Some(services), Some(api)) = (services, api) else {
        return Ok(None);
    };
    let nodes = nodes.iter().flat_map(of_node);
    Ok(Some(nodes.chain(services).chain(api).collect()))
}

/// A node's addresses and pod CIDRs.
fn of_node(node: &Node) -> Vec<Network> {
    let addresses = node.status.iter().flat_map(|it| &it.addresses).flatten();
    let addresses = addresses.filter_map(|it| it.address.parse::<IpAddr>().ok());
    let pods = node.spec.iter().flat_map(|it| &it.pod_cidrs).flatten();
    let pods = pods.filter_map(|it| Network::read(it));
    addresses.map(Network::from).chain(pods).collect()
}

async fn services(cluster: &Cluster) -> Result<Option<Vec<Network>>, RunnerError> {
    let ranges: Api<ServiceCIDR> = Api::all(cluster.client());
    let ranges = match ranges.list(&ListParams::default()).await {
        // ServiceCIDR is not available before Kubernetes 1.33.
        Err(kube::Error::Api(status)) if status.code == 404 => return Ok(Some(Vec::new())),
        ranges => if_allowed(ranges)?,
    };
    Ok(ranges.map(|it| {
        let cidrs = it.items.into_iter().filter_map(|it| it.spec?.cidrs);
        let cidrs = cidrs.flatten();
        cidrs.filter_map(|it| Network::read(&it)).collect()
    }))
}

/// The API server's addresses, as seen by pods and by the bridge.
async fn api(cluster: &Cluster) -> Result<Option<Vec<Network>>, RunnerError> {
    let slices: Api<EndpointSlice> = Api::namespaced(cluster.client(), "default");
    let Some(slice) = if_allowed(slices.get_opt(API).await)? else {
        return Ok(None);
    };
    let endpoints = slice.into_iter().flat_map(|it| it.endpoints);
    let addresses = endpoints.flat_map(|it| it.addresses);
    let mut found: Vec<IpAddr> = addresses.filter_map(|it| it.parse().ok()).collect();
    // Behind a proxy, the name may not resolve locally.
    if let Some(server) = cluster.server()
        && let Ok(addresses) = lookup_host((server, 443)).await
    {
        found.extend(addresses.map(|it| it.ip()));
    }
    Ok(Some(found.into_iter().map(Network::from).collect()))
}

/// Whether this is the cluster's own API.
pub fn is_api(service: &str, namespace: &str) -> bool {
    (service, namespace) == (API, "default")
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn a_node_has_addresses_and_pods() {
        let node = json!({
            "spec": {"podCIDR": "10.244.0.0/24", "podCIDRs": ["10.244.0.0/24"]},
            "status": {"addresses": [
                {"type": "InternalIP", "address": "10.0.0.4"},
                {"type": "ExternalIP", "address": "203.0.113.50"},
                {"type": "Hostname", "address": "node"},
            ]},
        });
        let node = serde_json::from_value(node).expect("a node");
        let networks: Vec<String> = of_node(&node).iter().map(ToString::to_string).collect();
        assert_eq!(
            networks,
            ["10.0.0.4/32", "203.0.113.50/32", "10.244.0.0/24"]
        );
    }
}
