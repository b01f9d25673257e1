//! `tls_locally_signed_cert`: a certificate that an authority of one's own signs.

use super::issue::{Holder, Issuer, KeyId, issue};
use super::key::{Key, not_made};
use super::{alternative, certificate, name, pem_field, renewal, request};
use crate::kit::{Draft, Fault, Faults, Field, Object, Presence, Resource, Shape};
use x509_cert::TbsCertificate;
use x509_cert::ext::pkix::{BasicConstraints, SubjectKeyIdentifier};

/// The behaviour.
pub(super) struct LocallySigned;

/// The attributes.
pub(super) fn shape() -> Shape {
    let mut fields = renewal::fields();
    fields.extend([
        pem_field("ca_cert_pem").about("The certificate of the authority, in PEM."),
        pem_field("ca_private_key_pem")
            .sensitive()
            .about("The key of the authority, in PEM."),
        pem_field("cert_request_pem").about("What the certificate is for, in PEM."),
        Field::text("ca_key_algorithm", Presence::Computed)
            .keep()
            .about("The algorithm of the key of the authority."),
    ]);
    Shape::new(
        "A certificate that an authority of one's own signs.",
        fields,
    )
}

impl Resource for LocallySigned {
    fn plan(&self, draft: &mut Draft<'_>) -> Result<(), Faults> {
        renewal::plan(draft);
        Ok(())
    }

    fn warnings(&self, planned: &Object) -> Faults {
        let authority = authority(planned).ok();
        let may_sign = authority.as_ref().map(|authority| {
            let constraints = authority.get_extension::<BasicConstraints>().ok().flatten();
            constraints.is_some_and(|(_, constraints)| constraints.ca)
        });
        match may_sign {
            Some(false) => Fault::warning(
                "`ca_cert_pem` is not the certificate of an authority",
                "Most programs will not accept what it signs. An authority has \
                 `is_ca_certificate` set.",
            )
            .into(),
            _ => Faults::default(),
        }
    }

    fn create(&self, planned: Object) -> Result<Object, Faults> {
        let request = request::read(planned.text("cert_request_pem").unwrap_or_default())?;
        let key = Key::from_pem(planned.text("ca_private_key_pem").unwrap_or_default())?;
        let authority = authority(&planned)?;
        if key.public()? != *authority.subject_public_key_info() {
            return Err(Fault::error(
                "`ca_private_key_pem` is not the key of `ca_cert_pem`",
                "The certificate of the authority must be for the key that signs.",
            )
            .into());
        }
        let holder = Holder {
            name: name::Parts::of(&request.subject).name()?,
            alternatives: alternative::taken_over(request::alternatives(&request)?),
            key: request.public_key,
        };
        let key_id = authority
            .get_extension::<SubjectKeyIdentifier>()
            .map_err(not_made)?;
        let key_id = match key_id {
            Some((_, id)) if holder.name != *authority.subject() => KeyId::Known(id.0),
            _ => KeyId::None,
        };
        let issuer = Issuer {
            name: authority.subject().clone(),
            key: &key,
            key_id,
        };
        let planned = planned.with("ca_key_algorithm", key.algorithm());
        Ok(issue(planned, holder, issuer)?)
    }

    fn read(&self, state: Object) -> Result<Option<Object>, Faults> {
        Ok(Some(renewal::read(state)))
    }
}

fn authority(planned: &Object) -> Result<TbsCertificate, Fault> {
    let text = planned.text("ca_cert_pem").unwrap_or_default();
    let certificate = certificate::read(text)?;
    Ok(certificate.tbs_certificate().clone())
}
