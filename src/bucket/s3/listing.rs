//! Lists the objects of a directory in a form that the store accepts and its policy allows.

use super::{S3, directory_of};
use crate::failure::{Cause, Failure};
use crate::service::Page;
use std::sync::atomic::Ordering;

impl S3 {
    /// Returns one page of the objects in a directory. It may have some that come before `after`.
    pub(crate) async fn list(
        &self,
        prefix: &str,
        after: Option<&str>,
        token: Option<&str>,
    ) -> Result<Page, Failure> {
        let needs_whole = || self.lists_whole_directories.load(Ordering::Relaxed);
        if !needs_whole() {
            let listed = self.list_as_allowed(prefix, after, token).await;
            if listed.is_ok() || !needs_whole() {
                return listed;
            }
        }

        let mut page = self
            .list_once(directory_of(prefix), Some("/"), None, token)
            .await?;
        page.objects.retain(|it| it.key.starts_with(prefix));
        page.directories.retain(|it| it.starts_with(prefix));
        Ok(page)
    }

    /// Lists also under the policy that Terraform's manual recommends, which allows a listing only
    /// if its prefix is exactly the key of the state file. pravo's objects lie under `KEY.pravo/`,
    /// and Terraform's lock is `KEY.tflock`, so such a listing has them too.
    async fn list_as_allowed(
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
