//! The operations of S3, and their conditions.

use crate::http::{Request, Response};
use crate::{BUCKET, Object, Quirk, Store};
use md5::{Digest, Md5};
use pravo_model::hash::hex;

impl Store {
    /// Writes an object without metadata, as another program would.
    pub fn plant(&mut self, key: &str, bytes: Vec<u8>) -> &mut Object {
        let salt = if self.has(Quirk::Encrypts) {
            self.log.len().to_string()
        } else {
            String::new()
        };
        let tag = hex(&Md5::new_with_prefix(salt).chain_update(&bytes).finalize());
        self.generations += 1;
        self.objects.insert(
            key.to_owned(),
            Object {
                bytes,
                tag,
                generation: self.generations,
                metadata: Vec::new(),
            },
        );
        self.objects.get_mut(key).unwrap()
    }

    pub(crate) fn has(&self, quirk: Quirk) -> bool {
        self.quirks.contains(&quirk)
    }

    pub(crate) fn s3_refusal(&self, request: &Request) -> Option<Response> {
        if request.bucket != BUCKET {
            return Some(Response::error(404, "NoSuchBucket"));
        }
        let (found, failed) = (
            self.objects.get(&request.key),
            Response::error(412, "PreconditionFailed"),
        );
        if self
            .quirks
            .iter()
            .any(|it| match (it, request.method.as_str()) {
                (Quirk::ListsOnly(prefix), "LIST") => request.key != *prefix,
                (Quirk::ListsOnly(_), "GET" | "HEAD") => found.is_none(),
                _ => false,
            })
        {
            return Some(Response::error(403, "AccessDenied"));
        }
        if let (Some(known), "GET") = (request.header("if-none-match"), request.method.as_str()) {
            let is_same =
                found.is_some_and(|it| it.tag.trim_matches('"') == known.trim_matches('"'));
            return is_same.then(|| Response::new(304));
        }
        if request.header("if-none-match").is_some() {
            return (found.is_some() && !self.has(Quirk::IgnoresIfNoneMatch)).then_some(failed);
        }
        let is_put = request.method == "PUT";
        let is_ignored = self.has(if is_put {
            Quirk::IgnoresIfMatch
        } else {
            Quirk::DeletesAnyway
        });
        let tag = request
            .header("if-match")
            .filter(|tag| !tag.is_empty() && !is_ignored)?;
        let tag = if self.has(Quirk::WantsBareTags) {
            tag
        } else {
            tag.trim_matches('"')
        };
        match found {
            None if is_put && self.has(Quirk::CreatesMissing) => None,
            None => Some(Response::error(404, "NoSuchKey")),
            Some(object) => (object.tag != tag).then_some(failed),
        }
    }

    pub(crate) fn s3_answer(&mut self, request: &Request) -> Response {
        match request.method.as_str() {
            "LIST" => self.list(request),
            "GET" | "HEAD" => match self.objects.get(&request.key) {
                Some(object) => Response {
                    body: object.bytes.clone(),
                    ..head(object)
                },
                None => Response::error(404, "NoSuchKey"),
            },
            "PUT" => {
                let object = self.plant(&request.key, request.body.clone());
                object.metadata = request.metadata();
                head(object)
            }
            "DELETE" => {
                self.objects.remove(&request.key);
                Response::new(204)
            }
            "POST" if request.query.contains_key("delete") => self.delete_many(request),
            _ => Response::error(501, "NotImplemented"),
        }
    }

    fn delete_many(&mut self, request: &Request) -> Response {
        let is_careless = self.has(Quirk::DeletesAnyway) || self.has(Quirk::DeletesManyAnyway);
        let mut text = "<DeleteResult>".to_owned();

        for item in String::from_utf8_lossy(&request.body)
            .split("<Object>")
            .skip(1)
        {
            let field = |name| item.split_once(name).unwrap().1.split_once('<').unwrap().0;
            let key = field("<Key>");
            let tag = field("<ETag>").replace("&quot;", "");
            if is_careless
                || self
                    .objects
                    .get(key)
                    .is_some_and(|object| object.tag == tag)
            {
                self.objects.remove(key);
                text += &format!("<Deleted><Key>{key}</Key></Deleted>");
            } else {
                text += &format!("<Error><Key>{key}</Key><Code>PreconditionFailed</Code></Error>");
            }
        }

        Response {
            body: (text + "</DeleteResult>").into(),
            ..Response::new(200)
        }
    }

    fn list(&mut self, request: &Request) -> Response {
        let prefix = &request.key;
        let first = request.query.get("continuation-token").unwrap_or(prefix);
        let below = self
            .objects
            .range(first.clone()..)
            .skip_while(|(key, _)| Some(*key) <= request.query.get("start-after"))
            .take_while(|(key, _)| key.starts_with(prefix));
        let is_flat = !request.query.contains_key("delimiter");
        let directories = std::collections::BTreeSet::from_iter(
            below
                .clone()
                .filter_map(|(key, _)| Some(key[prefix.len()..].split_once('/')?.0)),
        );
        let mut below = below.filter(|(key, _)| is_flat || !key[prefix.len()..].contains('/'));
        let mut text = "<ListBucketResult>".to_owned();
        for (key, Object { bytes, tag, .. }) in below
            .by_ref()
            .take(if self.has(Quirk::ShortPages) { 1 } else { 1000 })
        {
            let size = bytes.len();
            text += &format!(
                "<Contents><Key>{key}</Key><ETag>\"{tag}\"</ETag><Size>{size}</Size></Contents>"
            );
        }
        for name in directories.iter().filter(|_| first == prefix && !is_flat) {
            text += &format!("<CommonPrefixes><Prefix>{prefix}{name}/</Prefix></CommonPrefixes>");
        }
        let next = below.next();
        text.extend(
            next.map(|(key, _)| format!("<NextContinuationToken>{key}</NextContinuationToken>")),
        );
        text += &format!(
            "<IsTruncated>{}</IsTruncated></ListBucketResult>",
            next.is_some()
        );
        let response = Response {
            body: text.into(),
            ..Response::new(200)
        };
        self.listings.insert(prefix.clone(), response.clone());
        response
    }
}

fn head(object: &Object) -> Response {
    let mut headers = object.metadata.clone();
    headers.push(("etag".to_owned(), format!("\"{}\"", object.tag)));
    Response {
        headers,
        ..Response::new(200)
    }
}
