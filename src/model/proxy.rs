//! Reads the entries of `NO_PROXY` that OpenTofu knows, and the HTTP libraries of Rust do not.

use std::net::IpAddr;

/// The proxies of an environment whose `NO_PROXY` has a `*.DOMAIN` or a `HOST:PORT`.
pub struct ProxyRules {
    http: Option<String>,
    https: Option<String>,
    no_proxy: String,
}

impl ProxyRules {
    /// Returns `None` if there is no such entry, so that a library can read the variables itself.
    pub fn read(variable: impl Fn(&str) -> Option<String>) -> Option<Self> {
        let either = |name: &str| {
            let names = [name.to_uppercase(), name.to_owned()];
            names
                .iter()
                .filter_map(|it| variable(it))
                .find(|it| !it.is_empty())
        };
        let proxy = |name| either(name).or_else(|| either("all_proxy"));

        let no_proxy = either("no_proxy")?;
        let is_needed =
            no_proxy.contains("*.") || entries(&no_proxy).any(|(_, port)| port.is_some());
        is_needed.then(|| Self {
            http: proxy("http_proxy"),
            https: proxy("https_proxy"),
            no_proxy,
        })
    }

    /// Returns the proxy for a request, unless an entry of `NO_PROXY` covers it.
    pub fn proxy_for(&self, scheme: &str, host: &str, port: u16) -> Option<String> {
        let host = host.trim_matches(['[', ']']).to_lowercase();
        if entries(&self.no_proxy)
            .any(|(name, only)| only.is_none_or(|it| it == port) && covers(name, &host))
        {
            return None;
        }

        match scheme {
            "http" => self.http.clone(),
            _ => self.https.clone(),
        }
    }
}

/// Returns the entries of a list that hold for a port, as the libraries expect them. Without a
/// port, those are the ones that hold for all.
pub fn exceptions(no_proxy: &str, port: Option<u16>) -> String {
    let holding = entries(no_proxy).filter(|(_, only)| only.is_none() || *only == port);
    Vec::from_iter(holding.map(|(name, _)| name)).join(",")
}

/// Returns true if a host is, or lies in, a domain or a network.
fn covers(entry: &str, host: &str) -> bool {
    let Some((network, length)) = entry.split_once('/') else {
        let domain = entry.trim_start_matches('.').to_lowercase();
        return entry == "*"
            || !domain.is_empty() && format!(".{host}").ends_with(&format!(".{domain}"));
    };

    let equal_bits = match (network.parse(), host.parse()) {
        (Ok(IpAddr::V4(one)), Ok(IpAddr::V4(other))) => {
            (one.to_bits() ^ other.to_bits()).leading_zeros()
        }
        (Ok(IpAddr::V6(one)), Ok(IpAddr::V6(other))) => {
            (one.to_bits() ^ other.to_bits()).leading_zeros()
        }
        _ => return false,
    };
    length.parse().is_ok_and(|it: u32| it <= equal_bits)
}

fn entries(list: &str) -> impl Iterator<Item = (&str, Option<u16>)> {
    list.split(',').map(str::trim).map(|entry| {
        let entry = entry
            .strip_prefix('*')
            .filter(|it| it.starts_with('.'))
            .unwrap_or(entry);

        // An IPv6 address has a port only after brackets.
        let with_port = entry
            .rsplit_once(':')
            .filter(|(host, _)| !host.contains(':') || host.ends_with(']'));
        match with_port.map(|(host, port)| (host, port.parse())) {
            Some((host, Ok(port))) => (host.trim_matches(['[', ']']), Some(port)),
            _ => (entry, None),
        }
    })
}

#[cfg(test)]
mod tests {
    use super::ProxyRules;

    fn rules(no_proxy: &str) -> Option<ProxyRules> {
        ProxyRules::read(|name| match name {
            "no_proxy" => Some(no_proxy.to_owned()),
            "HTTPS_PROXY" => Some("proxy".to_owned()),
            _ => None,
        })
    }

    #[test]
    fn an_entry_with_a_port_holds_only_for_that_port() {
        let list = "*.a.test, b.test:8443,[::1]:9,fe80::1,10.0.0.0/8";
        let rules = rules(list).unwrap();
        assert_eq!(
            super::exceptions(list, Some(9)),
            ".a.test,::1,fe80::1,10.0.0.0/8"
        );

        for (host, port, is_direct) in [
            ("x.a.test", 443, true),
            ("10.2.3.4", 443, true),
            ("11.2.3.4", 443, false),
            ("[fe80::1]", 443, true),
            ("b.test", 8443, true),
            ("x.b.test", 8443, true),
            ("b.test", 443, false),
            ("ab.test", 8443, false),
        ] {
            assert_eq!(
                rules.proxy_for("https", host, port).is_none(),
                is_direct,
                "{host}:{port}"
            );
        }
    }

    #[test]
    fn a_usual_list_is_left_to_the_library() {
        assert!(rules("*,.a.test,10.0.0.0/8,::1").is_none());
    }
}
