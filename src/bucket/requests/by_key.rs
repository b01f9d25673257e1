//! Lists a state under the policy that Terraform's manual recommends.
//!
//! That policy allows a listing only if its prefix is exactly the key of the state file. pravo's
//! objects lie under `KEY.pravo/`, so such a listing has them too.

use super::Requests;
use crate::failure::{Cause, Failure};
use crate::service::{Page, Service};

impl Requests {
    /// Returns one page of the objects in a directory.
    pub(super) async fn list_page(
        &self,
        prefix: &str,
        after: Option<&str>,
        token: Option<&str>,
    ) -> Result<Page, Failure> {
        let denial = match self.service.list(prefix, after, token).await {
            Err(failure) if failure.cause == Cause::Denied => failure,
            listed => return listed,
        };
        let (Service::S3(s3), Some((key, _))) = (&self.service, prefix.rsplit_once(".pravo/"))
        else {
            return Err(denial);
        };

        // A listing starts after a name, and the prefix may be the whole name of an object.
        let mut before_prefix = prefix.to_owned();
        before_prefix.pop();
        let mut page = match s3
            .list(key, None, after.or(Some(&before_prefix)), token)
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
