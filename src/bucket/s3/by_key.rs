//! Lists a state under the policy that Terraform's manual recommends.
//!
//! That policy allows a listing only if its prefix is exactly the key of the state file. pravo's
//! objects lie under `KEY.pravo/`, and Terraform's lock is `KEY.tflock`, so such a listing has them
//! too.

use super::S3;
use crate::failure::{Cause, Failure};
use crate::service::Page;

impl S3 {
    /// Returns one page of the objects in a directory.
    pub(crate) async fn list(
        &self,
        prefix: &str,
        after: Option<&str>,
        token: Option<&str>,
    ) -> Result<Page, Failure> {
        let denial = match self.list_once(prefix, Some("/"), after, token).await {
            Err(failure) if failure.cause == Cause::Denied => failure,
            listed => return listed,
        };
        let of_state = prefix.rsplit_once(".pravo/").map(|(key, _)| key);
        let Some(key) = of_state.or_else(|| prefix.strip_suffix(".tflock")) else {
            return Err(denial);
        };

        // A listing starts after a name, and the prefix may be the whole name of an object.
        let mut before_prefix = prefix.to_owned();
        before_prefix.pop();
        let mut page = match self
            .list_once(key, None, after.or(Some(&before_prefix)), token)
            .await
        {
            Err(failure) if failure.cause == Cause::Denied => return Err(denial),
            listed => listed?,
        };

        if page
            .objects
            .last()
            .is_some_and(|it| it.key.as_str() > prefix && !it.key.starts_with(prefix))
        {
            page.next = None;
        }
        page.objects.retain(|it| {
            it.key
                .strip_prefix(prefix)
                .is_some_and(|name| !name.contains('/'))
        });
        Ok(page)
    }
}
