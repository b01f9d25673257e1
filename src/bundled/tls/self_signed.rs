//! `tls_self_signed_cert`: a certificate that its own key signs.

use super::issue::{Holder, Issuer, KeyId, issue};
use super::key::Key;
use super::{alternative, name, pem_field, renewal};
use crate::kit::{Draft, Faults, Field, Object, Presence, Resource, Shape};

/// The behaviour.
pub(super) struct SelfSigned;

/// The attributes.
pub(super) fn shape() -> Shape {
    let mut fields = renewal::fields();
    fields.extend(alternative::fields());
    fields.extend([
        name::field(),
        pem_field("private_key_pem")
            .sensitive()
            .about("The key that the certificate is for, in PEM."),
        Field::flag("set_authority_key_id", Presence::OptionalComputed)
            .default(false)
            .replace()
            .about("If true, the certificate includes its authority key identifier."),
        Field::text("key_algorithm", Presence::Computed)
            .keep()
            .about("`RSA`, `ECDSA` or `ED25519`."),
    ]);
    Shape::new("A certificate that its own key signs.", fields)
}

impl Resource for SelfSigned {
    fn plan(&self, draft: &mut Draft<'_>) -> Result<(), Faults> {
        renewal::plan(draft);
        Ok(())
    }

    fn create(&self, planned: Object) -> Result<Object, Faults> {
        let key = Key::from_pem(planned.text("private_key_pem").unwrap_or_default())?;
        let name = name::configured(&planned)?;
        let holder = Holder {
            name: name.clone(),
            alternatives: alternative::configured(&planned)?,
            key: key.public()?,
        };
        let reported = planned.flag("set_authority_key_id").unwrap_or(false);
        let issuer = Issuer {
            name,
            key: &key,
            key_id: if reported { KeyId::Own } else { KeyId::None },
        };
        let planned = planned.with("key_algorithm", key.algorithm());
        Ok(issue(planned, holder, issuer)?)
    }

    fn read(&self, state: Object) -> Result<Option<Object>, Faults> {
        Ok(Some(renewal::read(state)))
    }
}
