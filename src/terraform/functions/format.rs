//! `format` and `formatlist`, with the verbs of Go.

use super::{ANY, Call, STRING, Table, Unknowns, json};
use crate::convert::require;
use crate::error::{Error, Result};
use crate::limits::check_bytes;
use crate::number::Number;
use crate::types;
use crate::value::{Data, Value};
use pravo_model::Type;
use unicode_segmentation::UnicodeSegmentation;

pub(super) fn define(table: &mut Table) {
    table
        .add("format", &[STRING], Type::String, |call| {
            format(call.string(0)?, &call.arguments[1..])
        })
        .variadic(ANY.nullable())
        .refined(|call| Some(Value::starting_with(call[0].as_str()?.split('%').next()?)));
    table
        .add(
            "formatlist",
            &[STRING],
            types::list(Type::String),
            format_list,
        )
        .variadic(ANY.nullable().unknowns(Unknowns::Any));
}

fn format_list(call: &Call<'_>) -> Result<Value> {
    let columns = &call.arguments[1..];
    if columns.iter().any(Value::may_be_unknown_sequence) {
        return Ok(Value::unknown(types::list(Type::String)));
    }

    let mut lengths = columns.iter().filter_map(Value::items).map(<[Value]>::len);
    let count = lengths.next().unwrap_or(1);
    if lengths.any(|length| length != count) {
        return Err(Error::invalid("the lists have different lengths"));
    }

    let mut lines = Vec::with_capacity(count);
    let mut bytes = 0;
    for at in 0..count {
        let row = Vec::from_iter(
            columns
                .iter()
                .map(|it| it.items().map_or(it, |items| &items[at]).clone()),
        );
        let line = format(call.string(0)?, &row)?;
        bytes += line.size().bytes;
        check_bytes(bytes)?;
        lines.push(line);
    }
    Ok(Value::list(Type::String, lines))
}

fn format(mut rest: &str, values: &[Value]) -> Result<Value> {
    if values.iter().any(Value::has_unknown) {
        return Ok(Value::unknown(Type::String));
    }

    let mut out = String::new();
    let mut next = 0;
    let mut used = 0;
    while let Some((plain, after)) = rest.split_once('%') {
        out.push_str(plain);
        rest = after;
        if eat(&mut rest, '%') {
            out.push('%');
            continue;
        }

        let verb = Verb::take(&mut rest)
            .ok_or_else(|| Error::argument(0, "a % is not followed by a valid verb"))?;
        let at = verb.argument.unwrap_or(next);
        let value = values
            .get(at)
            .ok_or_else(|| Error::argument(0, "there are more verbs than values"))?;
        check_bytes(
            verb.width
                .max(verb.precision.unwrap_or(0))
                .saturating_add(out.len()),
        )?;
        out.push_str(
            &verb
                .apply(value)
                .map_err(|error| error.in_argument(at + 1))?,
        );

        next = at + 1;
        used = used.max(next);
    }

    if used < values.len() {
        return Err(Error::argument(used + 1, "no verb uses this value"));
    }
    Ok((out + rest).into())
}

fn eat(rest: &mut &str, sign: char) -> bool {
    let after = rest.strip_prefix(sign);
    *rest = after.unwrap_or(rest);
    after.is_some()
}

fn take_while<'a>(rest: &mut &'a str, belongs: impl Fn(char) -> bool) -> &'a str {
    let (taken, after) = rest.split_at(rest.find(|c| !belongs(c)).unwrap_or(rest.len()));
    *rest = after;
    taken
}

fn take_number(rest: &mut &str) -> usize {
    match take_while(rest, |c| c.is_ascii_digit()) {
        "" => 0,
        digits => digits.parse().unwrap_or(usize::MAX),
    }
}

/// A directive such as `%-8.2[1]f`.
struct Verb<'a> {
    flags: &'a str,
    width: usize,
    precision: Option<usize>,
    /// The index of its value, if it names one.
    argument: Option<usize>,
    letter: char,
}

impl<'a> Verb<'a> {
    /// Takes the verb that follows a `%`.
    fn take(rest: &mut &'a str) -> Option<Self> {
        let flags = take_while(rest, |c| "0#-+ ".contains(c));
        let width = take_number(rest);
        let precision = eat(rest, '.').then(|| take_number(rest));

        let mut argument = None;
        if eat(rest, '[') {
            argument = Some(take_number(rest).checked_sub(1)?);
            *rest = rest.strip_prefix(']')?;
        }

        let letter = "vtbdoxXeEfgGsq".chars().find(|letter| eat(rest, *letter))?;
        Some(Self {
            flags,
            width,
            precision,
            argument,
            letter,
        })
    }

    fn has(&self, flag: char) -> bool {
        self.flags.contains(flag)
    }

    fn apply(&self, value: &Value) -> Result<String> {
        let value = match self.letter {
            'v' => value.clone(),
            't' => require(value, &Type::Bool)?,
            's' | 'q' => require(value, &Type::String)?,
            _ => require(value, &Type::Number)?,
        };

        let text = match (self.letter, value.data()) {
            ('t', Data::Bool(flag)) => return Ok(flag.to_string()),
            ('b' | 'd' | 'o' | 'x' | 'X', Data::Number(number)) => return self.integer(number),
            ('e' | 'E' | 'f' | 'g' | 'G', Data::Number(number)) => return Ok(self.float(number)),
            ('s', Data::String(text)) => self.shortened(text),
            ('q', Data::String(text)) => json::quote(&self.shortened(text)),
            (_, Data::String(text)) if !self.has('#') => text.to_string(),
            (_, Data::Number(number)) if !self.has('#') => number.general(None),
            _ => json::encode(&value)?,
        };
        Ok(self.padded(&text, if self.has('0') { "0" } else { " " }))
    }

    fn shortened(&self, text: &str) -> String {
        let most = self
            .precision
            .filter(|most| *most > 0)
            .unwrap_or(usize::MAX);
        text.graphemes(true).take(most).collect()
    }

    fn padded(&self, text: &str, filler: &str) -> String {
        let padding = filler.repeat(self.width.saturating_sub(text.graphemes(true).count()));
        if self.has('-') {
            format!("{text}{padding}")
        } else {
            format!("{padding}{text}")
        }
    }

    fn integer(&self, number: &Number) -> Result<String> {
        let integer = number
            .to_integer()
            .ok_or_else(|| Error::invalid("want a whole number"))?;
        let (radix, prefix) = match self.letter {
            'b' => (2, "0b"),
            'o' => (8, "0"),
            'd' => (10, ""),
            _ => (16, "0x"),
        };

        let sign = self.sign(number.is_negative() && !number.is_zero());
        let head = [sign, if self.has('#') { prefix } else { "" }].concat();
        let digits = integer.magnitude().to_str_radix(radix);
        Ok(self.numeral(&head, &digits, self.precision))
    }

    fn float(&self, number: &Number) -> String {
        let precision = self.precision.map(|count| count as i64);
        let text = match self.letter {
            'e' | 'E' => number.scientific(precision.unwrap_or(6)),
            'f' => number.fixed(precision.unwrap_or(6)),
            _ => number.general(precision),
        };
        if number.is_infinite() {
            return self.padded(&text, " ");
        }
        self.numeral(
            self.sign(number.is_negative()),
            text.trim_start_matches('-'),
            None,
        )
    }

    fn sign(&self, is_negative: bool) -> &'static str {
        if is_negative {
            return "-";
        }
        ["+", " "]
            .into_iter()
            .find(|flag| self.flags.contains(flag))
            .unwrap_or("")
    }

    /// Puts a number together. Zeros go between its sign and its digits.
    fn numeral(&self, head: &str, digits: &str, least_digits: Option<usize>) -> String {
        let fills_width = self.has('0') && !self.has('-');
        let by_width = if fills_width {
            self.width.saturating_sub(head.len())
        } else {
            0
        };
        let zeros = "0".repeat(
            least_digits
                .unwrap_or(by_width)
                .saturating_sub(digits.len()),
        );

        let mut text = [head, &zeros, digits].concat();
        if self.letter.is_ascii_uppercase() {
            text.make_ascii_uppercase();
        }
        self.padded(&text, " ")
    }
}
