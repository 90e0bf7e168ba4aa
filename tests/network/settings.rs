//! How the proxy's settings are read. Nothing here connects.

use anyhow::Result;
use devart_kit::http_client::DefaultProxy;
use reqwest::Url;

const URL: &str = "http://proxy.test:3128";

#[test]
fn local_and_listed_hosts_bypass_the_proxy() -> Result<()> {
    let proxy = DefaultProxy::new(URL, "A.test, .b.test *.c.test,192.0.2.0/25,2001:db8::1,")?;
    let everything = DefaultProxy::new(URL, "*")?;
    let direct = "localhost x.localhost 127.0.0.2 [::1] api a.test x.a.test. b.test x.c.test:8 \
                  192.0.2.1 [2001:db8::1]";
    let proxied = "xa.test a.test.example 192.0.2.200 [2001:db8::2]";
    for (hosts, is_proxied) in [(direct, false), (proxied, true)] {
        for host in hosts.split(' ') {
            let url = Url::parse(&format!("https://{host}"))?;
            assert_eq!(proxy.url_for(&url).is_some(), is_proxied, "{host}");
            assert!(everything.url_for(&url).is_none(), "{host}");
        }
    }
    Ok(())
}

#[test]
fn a_mistake_is_refused_without_repeating_the_password() {
    for (url, exceptions, setting) in [
        ("proxy.test:3128", "", "DEVART_PROXY_URL"),
        ("socks5://me:hunter2@proxy.test/", "", "DEVART_PROXY_URL"),
        ("http://me:12#hunter2@proxy.test", "", "DEVART_PROXY_URL"),
        ("http://proxy.test/proxy.pac", "", "DEVART_PROXY_URL"),
        (URL, "https://a.test", "DEVART_NO_PROXY"),
        (URL, "a.test;b.test", "DEVART_NO_PROXY"),
        (URL, "192.0.2.", "DEVART_NO_PROXY"),
    ] {
        let error = format!("{:?}", DefaultProxy::new(url, exceptions).err());
        assert!(
            error.contains(setting) && !error.contains("hunter2"),
            "{url}: {error}"
        );
    }
}
