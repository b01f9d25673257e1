//! Signatures on stored plans: of the key that stored one, and of those that approve it.

use crate::{Member, READERS_FILE, Sealed};
use pravo_model::Time;
use pravo_model::policy::{Approval, Role};
use pravo_store::Error;
use pravo_store::plans::{Authors, Summary};
use serde_json::json;

impl Sealed {
    /// Signs a plan as its author.
    pub fn sign_plan(&self, summary: &mut Summary) {
        let identity = &self.access.identity;
        summary.signature = Some(identity.sign("plan", &[authored(summary).as_bytes()]));
        summary.key = Some(identity.key());
        if let Some(authors) = &mut summary.authors {
            authors.signature =
                identity.sign("authors", &[credited(&summary.digest, authors).as_bytes()]);
        }
    }

    /// Returns the member who stored a plan. A key outside of the keyring would let its holder
    /// approve the plan as somebody else.
    ///
    /// # Errors
    /// Fails unless a present member has signed it.
    pub fn author_of(&self, summary: &Summary) -> Result<Member, String> {
        let signature = summary.signature.as_deref().unwrap_or_default();
        let author = summary.key.as_ref().and_then(|key| self.member(key));
        let author =
            author.filter(|author| author.has_signed("plan", &authored(summary), signature));
        let author = author.filter(|author| {
            let has_signed = |it: &Authors| {
                author.has_signed("authors", &credited(&summary.digest, it), &it.signature)
            };
            summary.authors.as_ref().is_none_or(has_signed)
        });
        author.ok_or_else(|| {
            format!(
                "{} is not signed by a key in {READERS_FILE}; store the plan again",
                summary.id
            )
        })
    }

    /// Signs an approval of a plan.
    ///
    /// # Errors
    /// Fails if the identity is no writer.
    pub fn approve(&self, summary: &Summary, at: Time) -> Result<Approval, Error> {
        let Member { name, key, .. } = self.acting_as(Role::Writer)?;
        let signature = self
            .access
            .identity
            .sign("approval", &[approved(summary, at).as_bytes()]);
        Ok(Approval {
            name,
            key,
            at,
            signature,
        })
    }

    /// Returns the member who gave an approval.
    ///
    /// # Errors
    /// Returns the reason why it does not count.
    pub fn approver(&self, summary: &Summary, approval: &Approval) -> Result<Member, &'static str> {
        let member = self
            .member(&approval.key)
            .filter(|member| member.role >= Role::Writer);
        let member = member.ok_or("its key no longer belongs to a writer or admin")?;
        let is_sound = member.has_signed(
            "approval",
            &approved(summary, approval.at),
            &approval.signature,
        );
        is_sound
            .then_some(member)
            .ok_or("it is not a signature of this plan")
    }
}

fn authored(summary: &Summary) -> String {
    let mut fields = vec![
        json!(summary.lineage),
        json!(summary.digest),
        json!(summary.author),
        json!(summary.created),
        json!(summary.expires),
    ];
    fields.extend(summary.coauthors.iter().map(|name| json!(name)));
    json!(fields).to_string()
}

fn credited(digest: &str, authors: &Authors) -> String {
    json!([digest, authors.changes]).to_string()
}

fn approved(summary: &Summary, at: Time) -> String {
    json!([summary.lineage, summary.digest, at]).to_string()
}
