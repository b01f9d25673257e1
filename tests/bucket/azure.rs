//! Enough of Azure Blob Storage for faults and logins. `.ci/stores` tests the rest on Azurite.

use crate::http::{Request, Response};
use crate::{BUCKET, Store};

const MODIFIED: &str = "<Last-Modified>Thu, 01 Jan 2026 00:00:00 GMT</Last-Modified>";

impl Store {
    pub(crate) fn azure_refusal(&self, request: &Request) -> Option<Response> {
        if request.bucket != BUCKET {
            return Some(error(404, "ContainerNotFound"));
        }
        if !matches!(&*request.method, "PUT" | "LIST") && !self.objects.contains_key(&request.key) {
            return Some(error(404, "BlobNotFound"));
        }

        if let Some(refusal) = self.lease_refusal(request) {
            return Some(refusal);
        }
        self.s3_refusal(request)?;
        Some(match request.header("if-none-match") {
            Some(_) => error(409, "BlobAlreadyExists"),
            None => error(412, "ConditionNotMet"),
        })
    }

    pub(crate) fn azure_answer(&mut self, request: &Request) -> Response {
        let status = match &*request.method {
            "LIST" => return self.list_blobs(request),
            "PUT" if request.query.contains_key("comp") => return self.change_blob(request),
            "PUT" => 201,
            "DELETE" => 202,
            _ => 200,
        };
        let response = Response {
            status,
            ..self.s3_answer(request)
        };
        if self.leases.contains_key(&request.key) {
            return response.with_header("x-ms-lease-status", "locked");
        }
        response
    }

    fn lease_refusal(&self, request: &Request) -> Option<Response> {
        let held = self.leases.get(&request.key).map(String::as_str);
        if let Some(proposed) = request.header("x-ms-proposed-lease-id") {
            return (held? != proposed).then(|| error(409, "LeaseAlreadyPresent"));
        }

        let code = match (held, request.header("x-ms-lease-id")) {
            (Some(_), None) if request.method == "PUT" => "LeaseIdMissing",
            (Some(held), Some(given)) if held != given => "LeaseIdMismatchWithBlobOperation",
            (None, Some(_)) => "LeaseNotPresentWithBlobOperation",
            _ => return None,
        };
        Some(error(412, code))
    }

    fn change_blob(&mut self, request: &Request) -> Response {
        let Some(blob) = self.objects.get_mut(&request.key) else {
            return error(404, "BlobNotFound");
        };

        match (
            request.query["comp"].as_str(),
            request.header("x-ms-proposed-lease-id"),
        ) {
            ("lease", Some(id)) => drop(self.leases.insert(request.key.clone(), id.to_owned())),
            ("lease", None) => drop(self.leases.remove(&request.key)),
            ("snapshot", _) => self.snapshots.push(blob.bytes.clone()),
            ("metadata", _) => {
                blob.metadata = request.metadata();
                blob.tag.push('m');
            }
            _ => return error(400, "InvalidQueryParameterValue"),
        }
        Response::new(200)
    }

    fn list_blobs(&self, request: &Request) -> Response {
        let (names, next) = self.names(&request.key, request.query.get("marker"));

        let mut text = "<EnumerationResults><Blobs>".to_owned();
        for name in names {
            let Some(object) = self.objects.get(&name) else {
                text += &format!("<BlobPrefix><Name>{name}</Name></BlobPrefix>");
                continue;
            };
            text += &format!("<Blob><Name>{name}</Name><Properties>{MODIFIED}");
            text += &format!(
                "<Etag>{}</Etag><Content-Length>{}</Content-Length></Properties></Blob>",
                object.tag,
                object.bytes.len()
            );
        }
        text += &format!(
            "</Blobs><NextMarker>{}</NextMarker></EnumerationResults>",
            next.unwrap_or_default()
        );
        Response::with_body(200, text)
    }
}

pub(crate) fn error(status: u16, code: &str) -> Response {
    let message = "<Message>Azure says no.\nRequestId:1</Message>";
    Response::with_body(
        status,
        format!("\u{feff}<Error><Code>{code}</Code>{message}</Error>"),
    )
    .with_header("x-ms-error-code", code)
}
