//! Names, written and shown.

use super::*;

fn subject(entries: &[(&str, Data)]) -> Object {
    let mut block = Object::default();
    for (name, value) in entries {
        block.set(name, value.clone());
    }
    Object::default().with("subject", Data::List(vec![block.into()]))
}

#[test]
fn every_part_has_its_place() {
    let lines = Data::List(vec!["2 St".into(), "1 St".into()]);
    let all = subject(&[
        ("common_name", "cn".into()),
        ("country", "GB".into()),
        ("email_address", "a@b.c".into()),
        ("locality", "l".into()),
        ("organization", "o".into()),
        ("organizational_unit", "ou".into()),
        ("postal_code", "pc".into()),
        ("province", "st".into()),
        ("serial_number", "42".into()),
        ("street_address", lines),
    ]);
    let name = configured(&all).unwrap();
    assert_eq!(name.len(), 10);
    let shown = Parts::of(&name).shown();
    // The address is written as the text it is, not as the text of e-mail that it was.
    let expected = "SERIALNUMBER=42,CN=cn,OU=ou,O=o,POSTALCODE=pc,STREET=1 St+STREET=2 St,L=l,ST=st,\
                    C=GB,1.2.840.113549.1.9.1=#0c056140622e63";
    assert_eq!(shown, expected);
}

#[test]
fn empty_parts_are_left_out() {
    let empty = subject(&[("common_name", "".into()), ("country", Data::Null)]);
    assert_eq!(configured(&empty).unwrap(), Name::default());
    assert_eq!(configured(&Object::default()).unwrap(), Name::default());
}

#[test]
fn what_reads_as_syntax_is_escaped() {
    for (text, expected) in [
        ("Org, Inc.", "Org\\, Inc."),
        ("#a#", "\\#a#"),
        (" a b ", "\\ a b\\ "),
        ("a+b=\"c\\<;>", "a\\+b=\\\"c\\\\\\<\\;\\>"),
        ("\u{fc}", "\u{fc}"),
        ("", ""),
    ] {
        assert_eq!(escape(text), expected);
    }
}

#[test]
fn an_address_is_ascii() {
    assert!(configured(&subject(&[("email_address", "\u{fc}@b.c".into())])).is_err());
}
