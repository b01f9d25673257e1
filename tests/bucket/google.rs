//! The JSON API of Google Cloud Storage, after its documentation.
//!
//! Where that leaves a choice, this takes the harder one for a client: the limit on writes also
//! counts deletes and comes before the condition, and a download hides that its bucket is missing.

use crate::http::{Request, Response};
use crate::{BUCKET, Quirk, Store};
use serde_json::{Value, json};
use std::collections::BTreeMap;
use std::time::Instant;

/// A resumable upload.
#[derive(Default)]
pub(crate) struct Upload {
    bytes: Vec<u8>,
    metadata: BTreeMap<String, String>,
}

impl Store {
    pub(crate) fn google_refusal(&mut self, request: &Request) -> Option<Response> {
        let found = self
            .objects
            .get(&request.key)
            .filter(|_| request.bucket == BUCKET);
        if found.is_none() && matches!(&*request.method, "GET" | "DELETE") {
            let message = format!("No such object: {}/{}", request.bucket, request.key);
            return Some(match request.query.get("alt") {
                Some(_) => Response::with_body(404, message),
                None => error(404, "notFound", &message),
            });
        }
        if request.bucket != BUCKET {
            return Some(error(
                404,
                "notFound",
                "The specified bucket does not exist.",
            ));
        }

        let is_too_soon = self
            .written_at
            .get(&request.key)
            .is_some_and(|last| last.elapsed() < self.write_interval);
        if is_too_soon && matches!(&*request.method, "PUT" | "DELETE") {
            self.throttled += 1;
            return Some(error(
                429,
                "rateLimitExceeded",
                "The object is changed too often.",
            ));
        }

        // An upload is checked when it starts, and again when it ends.
        let wanted = request.query.get("ifGenerationMatch")?;
        let Ok(wanted) = wanted.parse::<usize>() else {
            return Some(error(400, "invalid", "A generation is a number."));
        };
        let holds = wanted == found.map_or(0, |object| object.generation);
        let is_ignored = request.method == "DELETE" && self.has(Quirk::DeletesAnyway);
        (!holds && !is_ignored).then(|| error(412, "conditionNotMet", "The generation differs."))
    }

    pub(crate) fn google_answer(&mut self, request: &Request) -> Response {
        let key = &request.key;
        match &*request.method {
            "LIST" => self.list_objects(request),
            "GET" if request.query.contains_key("alt") => {
                let object = &self.objects[key];
                Response::with_body(200, object.bytes.clone())
                    .with_header("etag", &object.tag)
                    .with_header("x-goog-generation", &object.generation.to_string())
            }
            "GET" => Response::with_body(200, self.resource(key).to_string()),
            "POST" if request.query["uploadType"] == "media" => self.finish_upload(
                key,
                Upload {
                    bytes: request.body.clone(),
                    ..Upload::default()
                },
            ),
            "POST" => self.start_upload(request),
            "PUT" => self.continue_upload(request),
            "DELETE" => {
                self.objects.remove(key);
                self.written_at.insert(key.clone(), Instant::now());
                Response::new(204)
            }
            _ => error(405, "methodNotAllowed", "The method is not allowed."),
        }
    }

    fn start_upload(&mut self, request: &Request) -> Response {
        let host = request.header("host").unwrap();
        let url = format!(
            "http://{host}{}&upload_id={}",
            request.target,
            self.uploads.len()
        );

        let mut resource: Value = serde_json::from_slice(&request.body).unwrap();
        self.uploads.push(Upload {
            bytes: Vec::new(),
            metadata: serde_json::from_value(resource["metadata"].take()).unwrap_or_default(),
        });
        Response::new(200).with_header("location", &url)
    }

    fn continue_upload(&mut self, request: &Request) -> Response {
        let number: usize = request.query["upload_id"].parse().unwrap();
        let upload = &mut self.uploads[number];
        upload.bytes.extend(&request.body);
        if request.header("content-range").unwrap().ends_with("/*") {
            return Response::new(308)
                .with_header("range", &format!("bytes=0-{}", upload.bytes.len() - 1));
        }

        let upload = std::mem::take(upload);
        self.finish_upload(&request.key, upload)
    }

    fn finish_upload(&mut self, key: &str, upload: Upload) -> Response {
        self.plant(key, upload.bytes)
            .metadata
            .extend(upload.metadata);
        self.written_at.insert(key.to_owned(), Instant::now());
        Response::with_body(200, self.resource(key).to_string())
    }

    fn list_objects(&self, request: &Request) -> Response {
        let first = request
            .query
            .get("pageToken")
            .or(request.query.get("startOffset"));
        let (names, next) = self.names(&request.key, first);
        let (prefixes, keys): (Vec<_>, Vec<_>) = names.iter().partition(|name| name.ends_with('/'));

        let mut page = json!({"kind": "storage#objects"});
        if !keys.is_empty() {
            page["items"] = keys.iter().map(|key| self.resource(key)).collect();
        }
        if !prefixes.is_empty() {
            page["prefixes"] = json!(prefixes);
        }
        if let Some(next) = next {
            page["nextPageToken"] = json!(next);
        }
        Response::with_body(200, page.to_string())
    }

    fn resource(&self, key: &str) -> Value {
        let object = &self.objects[key];
        json!({
            "name": key,
            "size": object.bytes.len().to_string(),
            "etag": object.tag,
            "generation": object.generation.to_string(),
            "updated": "2026-01-01T00:00:00Z",
            "metadata": BTreeMap::from_iter(object.metadata.clone()),
        })
    }
}

pub(crate) fn error(status: u16, reason: &str, message: &str) -> Response {
    let error = json!({"code": status, "message": message, "errors": [{"reason": reason}]});
    Response::with_body(status, json!({"error": error}).to_string())
}
