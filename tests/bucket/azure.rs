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

        self.s3_refusal(request)?;
        Some(match request.header("if-none-match") {
            Some(_) => error(409, "BlobAlreadyExists"),
            None => error(412, "ConditionNotMet"),
        })
    }

    pub(crate) fn azure_answer(&mut self, request: &Request) -> Response {
        let status = match &*request.method {
            "LIST" => return self.list_blobs(request),
            "PUT" => 201,
            "DELETE" => 202,
            _ => 200,
        };
        Response {
            status,
            ..self.s3_answer(request)
        }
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
