//! Checks URLs. A text is cut into the parts of RFC 3986, and each part is held to the rules of
//! `net.URL`, which are laxer.

use super::address::Address;
use crate::text::percent;
use crate::text::quote::quote_go;

/// The signs that every part may have.
const SIGNS: &str = "-._~!$&'()*+,;=:%";

/// Returns true if a URL has a scheme. Fails if the text is no URL.
pub(super) fn is_absolute(text: &str) -> Result<bool, String> {
    let (url, fragment) = text.split_once('#').unwrap_or((text, ""));
    let is_absolute = check(url).map_err(|it| format!("parse {}: {it}", quote_go(url)))?;
    percent::decode(fragment).map_err(|it| format!("parse {}: {it}", quote_go(text)))?;
    Ok(is_absolute)
}

fn check(url: &str) -> Result<bool, String> {
    if url.contains(|c: char| c.is_ascii_control()) {
        return Err("it has a control character".to_owned());
    }

    // A query may have anything.
    let url = url.split('?').next().unwrap_or(url);
    let (has_scheme, rest) = match url
        .split_once(':')
        .filter(|(before, _)| !before.contains('/'))
    {
        None => (false, url),
        Some((scheme, rest)) if is_scheme(scheme) => (true, rest),
        Some(("", _)) => return Err("it has no scheme before its colon".to_owned()),
        Some(_) => {
            return Err("a relative path can't have a colon before its first slash".to_owned());
        }
    };

    if let Some(authority) = rest.strip_prefix("//").and_then(|it| it.split('/').next()) {
        let (user, host) = authority.rsplit_once('@').unwrap_or(("", authority));
        check_host(host)?;
        if !user.chars().all(|c| is_common(c) || c == '@') {
            return Err("its user or password has a character that needs an escape".to_owned());
        }
    }

    // Only a path needs valid escapes. The text after a scheme such as `mailto:` is no path.
    if !has_scheme || rest.starts_with('/') {
        percent::decode(rest)?;
    }
    Ok(has_scheme)
}

fn check_host(text: &str) -> Result<(), String> {
    let (host, port) = match text.rfind('[') {
        Some(0) => text[1..]
            .rsplit_once(']')
            .ok_or("the [ of its host is not closed")?,
        Some(_) => return Err("invalid IP-literal".to_owned()),
        None => text.split_at(text.rfind(':').unwrap_or(text.len())),
    };
    if !port.is_empty() && port.trim_end_matches(|c: char| c.is_ascii_digit()) != ":" {
        return Err(format!("invalid port {} after host", quote_go(port)));
    }

    if text.starts_with('[') {
        return match Address::parse(host.split("%25").next().unwrap_or(host)) {
            Ok(address) if !address.is_v4() => Ok(()),
            Ok(_) => Err("invalid host: invalid IP-literal".to_owned()),
            Err(problem) => Err(format!("invalid host: {problem}")),
        };
    }

    for (at, c) in host.char_indices() {
        if c == '%' {
            percent::first_byte(&host[at..], |it| !it.is_ascii())?;
        } else if c.is_ascii() && !is_common(c) && !"]<>\"".contains(c) {
            return Err(format!(
                "a host can't have the character {}",
                quote_go(&c.to_string())
            ));
        }
    }
    Ok(())
}

fn is_scheme(text: &str) -> bool {
    text.starts_with(|c: char| c.is_ascii_alphabetic())
        && text
            .chars()
            .all(|c| c.is_ascii_alphanumeric() || "+-.".contains(c))
}

fn is_common(c: char) -> bool {
    c.is_ascii_alphanumeric() || SIGNS.contains(c)
}
