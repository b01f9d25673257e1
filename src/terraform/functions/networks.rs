//! The functions on IP networks.

use super::{Call, NUMBER, STRING, Table};
use crate::error::{Error, Result};
use crate::types;
use crate::value::Value;
use num_bigint::BigInt;
use pravo_model::Type;
use std::net::{Ipv4Addr, Ipv6Addr};

/// The maximum number of bits that `cidrsubnets` adds to a prefix.
const MAX_NEW_BITS: usize = 32;

pub(super) fn define(table: &mut Table) {
    table.add("cidrcontains", &[STRING, STRING], Type::Bool, contains);
    table.add("cidrhost", &[STRING, NUMBER], Type::String, host);
    table.add("cidrnetmask", &[STRING], Type::String, netmask);
    table.add(
        "cidrsubnet",
        &[STRING, NUMBER, NUMBER],
        Type::String,
        subnet,
    );
    table
        .add("cidrsubnets", &[STRING], types::list(Type::String), subnets)
        .variadic(NUMBER);
}

#[derive(Clone, Copy)]
struct Network {
    first: u128,
    /// The bits of an address: 32 or 128.
    bits: usize,
    /// The bits after the prefix.
    host_bits: usize,
}

impl Network {
    fn of_argument(call: &Call<'_>, at: usize) -> Result<Self> {
        Self::parse(call.string(at)?)
            .ok_or_else(|| Error::argument(at, "want a network such as \"10.0.0.0/16\""))
    }

    fn parse(text: &str) -> Option<Self> {
        let (address, prefix) = text.split_once('/')?;
        let mut network = Self::single(address)?;
        network.host_bits = network.bits.checked_sub(decimal(prefix)?.into())?;
        network.first &= !network.host_mask();
        Some(network)
    }

    /// Reads one address. Unlike the standard library, Terraform allows zeros before a decimal
    /// part.
    fn single(text: &str) -> Option<Self> {
        let (first, bits) = if text.contains(':') {
            (text.parse::<Ipv6Addr>().ok()?.to_bits(), 128)
        } else {
            let bytes: Vec<u8> = text.split('.').map(decimal).collect::<Option<_>>()?;
            (u32::from_be_bytes(bytes.try_into().ok()?).into(), 32)
        };
        Some(Self {
            first,
            bits,
            host_bits: 0,
        })
    }

    fn host_mask(self) -> u128 {
        u128::MAX.unbounded_shr((128 - self.host_bits) as u32)
    }

    fn last(self) -> u128 {
        self.first | self.host_mask()
    }

    /// Returns the subnet with a number, among those with so many more bits of prefix.
    fn subnet(self, new_bits: usize, number: BigInt) -> Option<Self> {
        let host_bits = self.host_bits.checked_sub(new_bits)?;
        let offset = u128::try_from(number << host_bits).ok()?;
        (offset <= self.host_mask()).then_some(Self {
            first: self.first | offset,
            host_bits,
            ..self
        })
    }

    /// Returns an IPv4 network that is written as IPv6, such as `::ffff:10.0.0.0/112`, as IPv4.
    fn unmapped(self) -> Self {
        match Ipv6Addr::from_bits(self.first).to_ipv4_mapped() {
            Some(address) if self.host_bits <= 32 => Self {
                first: address.to_bits().into(),
                bits: 32,
                ..self
            },
            _ => self,
        }
    }

    fn address(self) -> String {
        let shown = self.unmapped();
        match shown.bits {
            32 => Ipv4Addr::from_bits(shown.first as u32).to_string(),
            _ => Ipv6Addr::from_bits(shown.first).to_string(),
        }
    }

    fn to_value(self) -> Value {
        let prefix = self.unmapped().bits - self.host_bits;
        format!("{}/{prefix}", self.address()).into()
    }
}

fn decimal(text: &str) -> Option<u8> {
    text.parse().ok().filter(|_| !text.starts_with('+'))
}

fn whole(call: &Call<'_>, at: usize) -> Result<BigInt> {
    call.number(at)?
        .to_integer()
        .ok_or_else(|| Error::argument(at, "want a whole number"))
}

fn contains(call: &Call<'_>) -> Result<Value> {
    let outer = Network::of_argument(call, 0)?.unmapped();
    let inner = match Network::single(call.string(1)?) {
        Some(address) => address.unmapped(),
        None => Network::of_argument(call, 1)?.unmapped(),
    };
    if outer.bits != inner.bits {
        return Err(Error::argument(1, "one is IPv4 and the other IPv6"));
    }
    Ok((outer.first <= inner.first && inner.last() <= outer.last()).into())
}

/// A negative number counts from the end.
fn host(call: &Call<'_>) -> Result<Value> {
    let network = Network::of_argument(call, 0)?;
    let mut number = whole(call, 1)?;
    if number < BigInt::ZERO {
        number += BigInt::from(1) << network.host_bits;
    }

    let mut host = network
        .subnet(network.host_bits, number)
        .ok_or_else(|| Error::argument(1, "the network has no host of this number"))?;

    // In an IPv4 network that is written as IPv6, both tools put the number into the first 32 bits.
    if network.unmapped().bits != network.bits {
        host.first = network.first | ((host.first - network.first) << 96);
    }
    Ok(host.address().into())
}

fn netmask(call: &Call<'_>) -> Result<Value> {
    let network = Network::of_argument(call, 0)?;
    if network.unmapped().bits != 32 {
        return Err(Error::argument(0, "only an IPv4 network has a netmask"));
    }

    let mask = Network {
        first: !network.host_mask(),
        ..network
    };
    Ok(mask.address().into())
}

fn subnet(call: &Call<'_>) -> Result<Value> {
    let subnet = Network::of_argument(call, 0)?.subnet(call.count(1)?, whole(call, 2)?);
    Ok(subnet
        .ok_or_else(|| Error::invalid("the network has no subnet of this size and number"))?
        .to_value())
}

/// Lays out subnets one after the other, each at a multiple of its size.
fn subnets(call: &Call<'_>) -> Result<Value> {
    let network = Network::of_argument(call, 0)?;

    let mut made: Vec<Network> = Vec::new();
    for at in 1..call.arguments.len() {
        let new_bits = call.count(at)?;
        if !(1..=network.host_bits).contains(&new_bits) {
            return Err(Error::argument(
                at,
                format!(
                    "want 1 to {} bits, which the network has left",
                    network.host_bits
                ),
            ));
        }
        if new_bits > MAX_NEW_BITS && call.site.is_tried && !call.scope.rules().has_opentofu_13 {
            let what = format!("adding more than {MAX_NEW_BITS} bits");
            return Err(crate::later::too_new(&what, "OpenTofu 1.13").in_argument(at));
        }

        let after = |previous: &Network| {
            ((previous.last() - network.first) >> (network.host_bits - new_bits)).checked_add(1)
        };
        let subnet = made
            .last()
            .map_or(Some(0), after)
            .and_then(|it| network.subnet(new_bits, it.into()));
        made.push(
            subnet.ok_or_else(|| Error::argument(at, "the network has no room for this subnet"))?,
        );
    }
    Ok(Value::list(
        Type::String,
        made.into_iter().map(Network::to_value),
    ))
}
