//! IP addresses with their zones, and networks. `std::net` decides what is an address.

use crate::text::quote::quote_go;
use num_bigint::BigInt;
use std::fmt;
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr};

#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Address {
    ip: IpAddr,
    /// The text after the `%` of an IPv6 address.
    zone: Option<String>,
}

impl Address {
    pub(super) fn parse(text: &str) -> Result<Self, String> {
        let (ip, zone) = match text.split_once('%') {
            Some((ip, zone)) if ip.contains(':') => (ip, Some(zone.to_owned())),
            _ => (text, None),
        };
        let problem = match ip.parse() {
            _ if zone.as_deref() == Some("") => "the zone after % is empty".to_owned(),
            Ok(ip) => return Ok(Self { ip, zone }),
            Err(_) => explain(ip),
        };
        Err(format!("ParseAddr({}): {problem}", quote_go(text)))
    }

    pub(super) fn from_bytes(bytes: &[u8]) -> Option<Self> {
        let ip = match <[u8; 4]>::try_from(bytes) {
            Ok(four) => four.into(),
            Err(_) => <[u8; 16]>::try_from(bytes).ok()?.into(),
        };
        Some(Self { ip, zone: None })
    }

    pub(super) fn bytes(&self) -> Vec<u8> {
        match self.ip {
            IpAddr::V4(ip) => ip.octets().into(),
            IpAddr::V6(ip) => ip.octets().into(),
        }
    }

    /// Returns the address at an offset, without a zone.
    pub(super) fn checked_add(&self, offset: &BigInt) -> Option<Self> {
        let ip = match self.ip {
            IpAddr::V4(ip) => Ipv4Addr::from_bits((offset + ip.to_bits()).try_into().ok()?).into(),
            IpAddr::V6(ip) => Ipv6Addr::from_bits((offset + ip.to_bits()).try_into().ok()?).into(),
        };
        Some(Self { ip, zone: None })
    }

    /// Returns the number of its bits.
    pub(super) fn width(&self) -> u32 {
        if self.is_v4() {
            Ipv4Addr::BITS
        } else {
            Ipv6Addr::BITS
        }
    }

    pub(super) fn is_v4(&self) -> bool {
        self.ip.is_ipv4()
    }

    pub(super) fn as_v6(&self) -> Ipv6Addr {
        match self.ip {
            IpAddr::V4(ip) => ip.to_ipv6_mapped(),
            IpAddr::V6(ip) => ip,
        }
    }

    /// Returns the address that decides its class: `::ffff:127.0.0.1` is a loopback address too.
    pub(super) fn canonical(&self) -> IpAddr {
        self.ip.to_canonical()
    }

    pub(super) fn is_unspecified(&self) -> bool {
        self.ip.is_unspecified() && self.zone.is_none()
    }

    /// Returns true for a multicast address of IPv6 with this scope of RFC 4291.
    pub(super) fn is_scoped_multicast(&self, scope: u8) -> bool {
        matches!(self.as_v6().octets(), [0xff, second, ..] if second % 16 == scope)
    }

    pub(super) fn is_link_local_multicast(&self) -> bool {
        match self.canonical() {
            IpAddr::V4(ip) => ip.octets().starts_with(&[224, 0, 0]),
            IpAddr::V6(_) => self.is_scoped_multicast(2),
        }
    }

    pub(super) fn is_link_local_unicast(&self) -> bool {
        match self.canonical() {
            IpAddr::V4(ip) => ip.is_link_local(),
            IpAddr::V6(ip) => ip.is_unicast_link_local(),
        }
    }

    pub(super) fn is_global_unicast(&self) -> bool {
        let ip = self.canonical();
        let is_no_host =
            self.is_unspecified() || ip == Ipv4Addr::UNSPECIFIED || ip == Ipv4Addr::BROADCAST;
        !(is_no_host || ip.is_loopback() || ip.is_multicast() || self.is_link_local_unicast())
    }
}

impl fmt::Display for Address {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match &self.zone {
            Some(zone) => write!(f, "{}%{zone}", self.ip),
            None => self.ip.fmt(f),
        }
    }
}

/// Names the likeliest mistake in a text that is no address.
fn explain(text: &str) -> String {
    let numbers = Vec::from_iter(text.split('.'));
    let stray = text.trim_start_matches(|c: char| c.is_ascii_digit() || c == '.');

    let problem = match numbers.len() {
        1 if text.contains(':') && format!("{text}::").parse::<Ipv6Addr>().is_ok() => {
            "it has too few groups"
        }
        1 => "it is no IP address",
        _ if !stray.is_empty() => return format!("unexpected character (at {})", quote_go(stray)),
        _ if numbers.contains(&"") => "one of its numbers is missing",
        _ if numbers.iter().any(|it| it.parse::<u8>().is_err()) => {
            "one of its numbers is above 255"
        }
        ..4 => "it has fewer than four numbers",
        4 => "one of its numbers begins with a zero",
        _ => "it has more than four numbers",
    };
    problem.to_owned()
}

/// An address, and the number of its bits that name the network.
pub(super) struct Prefix {
    pub(super) address: Address,
    pub(super) bits: u32,
}

impl Prefix {
    pub(super) fn parse(text: &str) -> Result<Self, String> {
        let wrong = |problem: &str| format!("netip.ParsePrefix({}): {problem}", quote_go(text));
        let (address, length) = text.rsplit_once('/').ok_or_else(|| wrong("no '/'"))?;
        let address = Address::parse(address).map_err(|it| wrong(&it))?;

        match length
            .parse::<u32>()
            .ok()
            .filter(|it| it.to_string() == length)
        {
            _ if address.zone.is_some() => Err(wrong("a network can't have a zone")),
            Some(bits) if bits <= address.width() => Ok(Self { address, bits }),
            Some(_) => Err(wrong("the prefix is longer than the address")),
            None => Err(wrong(&format!(
                "want a length after the slash, found {}",
                quote_go(length)
            ))),
        }
    }

    pub(super) fn mask(&self) -> Vec<u8> {
        let mask = !u128::MAX.unbounded_shr(self.bits);
        mask.to_be_bytes()[..self.address.bytes().len()].into()
    }

    pub(super) fn network(&self) -> Vec<u8> {
        self.masked(&self.address)
    }

    pub(super) fn contains(&self, other: &Address) -> bool {
        other.zone.is_none()
            && other.is_v4() == self.address.is_v4()
            && self.masked(other) == self.network()
    }

    fn masked(&self, address: &Address) -> Vec<u8> {
        std::iter::zip(address.bytes(), self.mask())
            .map(|(byte, mask)| byte & mask)
            .collect()
    }
}

impl fmt::Display for Prefix {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}/{}", self.address, self.bits)
    }
}
