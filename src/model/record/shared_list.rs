//! Lets the records that are parsed one after another share their lists of addresses.
//!
//! The instances of a block often have the same list, and it may name every instance of another
//! block. A copy for each would take time and memory that grow with the square of the instances.

use super::parse_addresses;
use crate::Address;
use crate::json::{self, Fields};
use ecow::EcoVec;
use std::cell::RefCell;
use std::sync::Arc;

thread_local! {
    /// The list that this thread has parsed last, with its JSON.
    static LAST: RefCell<(String, Arc<[Address]>)> = RefCell::default();

    /// The last list of further uses that this thread has made, unless it was empty.
    static LAST_USES: RefCell<EcoVec<Address>> = RefCell::default();
}

/// Returns a list for the field `also_uses`.
pub(super) fn uses(addresses: impl IntoIterator<Item = Address>) -> EcoVec<Address> {
    let list = EcoVec::from_iter(addresses);
    if list.is_empty() {
        return list;
    }

    LAST_USES.with_borrow_mut(|last| {
        if *last != list {
            *last = list;
        }
        last.clone()
    })
}

/// Takes the field `dependencies` of a record.
pub(super) fn parse(fields: &mut Fields<'_>) -> Result<Arc<[Address]>, String> {
    let Some(text) = fields.raw("dependencies") else {
        return Ok(Arc::default());
    };

    LAST.with_borrow_mut(|(last_text, list)| {
        if last_text != text {
            let names = json::from_str(text)
                .map_err(|error| format!("has a wrong field \"dependencies\": {error}"))?;
            *list = parse_addresses(names)?.into();
            text.clone_into(last_text);
        }
        Ok(Arc::clone(list))
    })
}

#[cfg(test)]
mod tests {
    use crate::{Address, Mode, Record};
    use std::sync::Arc;

    #[test]
    fn only_records_with_the_same_list_share_it() {
        let [first, second, other] = ["net", "net", "db"].map(|used| {
            let mut record = Record::new(Address::parse("web").unwrap(), Mode::Managed, "t");
            record.revision = 1;
            record.dependencies = [Address::parse(used).unwrap()].into();

            let read = Record::parse(record.to_text().as_bytes()).unwrap();
            assert_eq!(read.dependencies, record.dependencies);
            read.dependencies
        });
        assert!(Arc::ptr_eq(&first, &second));
        assert!(!Arc::ptr_eq(&second, &other));
    }

    #[test]
    fn only_records_with_the_same_further_uses_share_them() {
        let [first, second, other] = ["net", "net", "db"].map(|used| {
            let mut record = Record::new(Address::parse("web").unwrap(), Mode::Managed, "t");
            record.add_uses([Address::parse(used).unwrap()]);
            assert_eq!(record.extras.also_uses[0].as_str(), used);
            record.extras.also_uses.clone()
        });
        assert_eq!(first.as_ptr(), second.as_ptr());
        assert_ne!(second.as_ptr(), other.as_ptr());
    }
}
