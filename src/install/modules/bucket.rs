//! Reads the modules whose sources begin with `s3::` or `gcs::`.

use crate::archive::{LIMITS, plain_name, store};
use crate::error::InstallError;
use percent_encoding::percent_decode_str;
use pravo_model::meta::{Cloud, is_bucket_name, is_plain_name};
use pravo_model::{BucketLocation, StaticKeys};
use std::collections::HashMap;
use std::fmt;
use std::path::Path;
use url::Url;

/// The domains of AWS itself.
const AWS_DOMAINS: [&str; 2] = [".amazonaws.com", ".amazonaws.com.cn"];

/// Receives the objects of a bucket, each with its key.
pub type Receiver<'a> = dyn FnMut(&str, &[u8]) -> Result<(), InstallError> + 'a;

/// Reads buckets with the credentials of their clouds.
pub trait Buckets: fmt::Debug + Send + Sync {
    /// Returns an object, if it exists.
    ///
    /// # Errors
    /// Fails if the bucket can't be read.
    fn read(&self, bucket: &BucketLocation, key: &str) -> Result<Option<Vec<u8>>, InstallError>;

    /// Passes on every object below the prefix of a location.
    ///
    /// # Errors
    /// Fails if the bucket can't be read, or `receive` fails.
    fn read_all(
        &self,
        bucket: &BucketLocation,
        receive: &mut Receiver<'_>,
    ) -> Result<(), InstallError>;
}

pub(super) fn read_object(
    buckets: &dyn Buckets,
    cloud: Cloud,
    url: &Url,
) -> Result<Vec<u8>, InstallError> {
    let (bucket, key) = locate(cloud, url).map_err(InstallError::Invalid)?;
    let found = buckets.read(&bucket, &key)?;
    found.ok_or_else(|| InstallError::NotFound(format!("{bucket} has no object {key}")))
}

/// Copies all objects below a key into a new directory.
pub(super) fn copy_directory(
    buckets: &dyn Buckets,
    cloud: Cloud,
    url: &Url,
    directory: &Path,
) -> Result<(), InstallError> {
    let (mut bucket, key) = locate(cloud, url).map_err(InstallError::Invalid)?;
    bucket.prefix = format!("{}/", key.trim_end_matches('/'));

    let mut files = 0;
    let mut space = LIMITS.1;
    buckets.read_all(&bucket, &mut |name, mut bytes| {
        files += 1;
        if files > LIMITS.0 {
            return Err(InstallError::BadPackage(format!(
                "it holds more than {} files",
                LIMITS.0
            )));
        }
        let path = directory.join(plain_name(name)?);
        store(&mut bytes, &path, 0o644, &mut space)
            .map_err(|error| InstallError::io(name, error))?;
        Ok(())
    })?;

    if files == 0 {
        return Err(InstallError::NotFound(format!(
            "there is no object below {bucket}"
        )));
    }
    Ok(())
}

/// Returns the bucket and the key that a URL names.
fn locate(cloud: Cloud, url: &Url) -> Result<(BucketLocation, String), String> {
    let path = percent_decode_str(url.path()).decode_utf8_lossy();
    let path = path.trim_start_matches('/');
    match cloud {
        Cloud::Google if url.fragment().is_some_and(|it| !it.is_empty()) => {
            Err("pravo does not support a generation after #; give each version a path".to_owned())
        }
        Cloud::Google => in_google(url, path).ok_or_else(|| {
            "want gcs::https://www.googleapis.com/storage/v1/BUCKET/PATH".to_owned()
        }),
        _ if url.query_pairs().any(|(name, _)| name == "version") => {
            Err("pravo does not support the parameter version".to_owned())
        }
        _ => in_s3(url, path).ok_or_else(|| "want s3::https://HOST/BUCKET/PATH".to_owned()),
    }
}

fn in_google(url: &Url, path: &str) -> Option<(BucketLocation, String)> {
    let ["storage", _, name, key] = Vec::from_iter(path.splitn(4, '/'))[..] else {
        return None;
    };
    let bucket = BucketLocation {
        cloud: Cloud::Google,
        bucket: name.to_owned(),
        ..BucketLocation::default()
    };
    let is_valid = url.host_str()?.ends_with(".googleapis.com") && is_plain_name(name);
    is_valid.then(|| (bucket, key.to_owned()))
}

fn in_s3(url: &Url, path: &str) -> Option<(BucketLocation, String)> {
    let mut query: HashMap<_, _> = url.query_pairs().into_owned().collect();
    let keys = query.remove("aws_access_key_id").map(|access| StaticKeys {
        access,
        secret: query.remove("aws_access_key_secret").unwrap_or_default(),
        token: query.remove("aws_access_token"),
    });
    let mut bucket = BucketLocation {
        profile: query.remove("aws_profile"),
        keys,
        ..BucketLocation::default()
    };

    let host = url.host_str()?;
    let mut in_host = None;
    match AWS_DOMAINS.iter().find_map(|it| host.strip_suffix(it)) {
        Some(labels) => (in_host, bucket.region) = bucket_and_region(labels)?,
        None => {
            let scheme = if url.scheme() == "http" {
                "http"
            } else {
                "https"
            };
            bucket.endpoint = Some(format!("{scheme}://{}", crate::http_client::host(url)?));
            bucket.region = query.remove("region");
        }
    }
    bucket.region.get_or_insert_with(|| "us-east-1".to_owned());
    bucket.path_style = true;

    let (name, key) = match in_host {
        Some(name) => (name, path),
        None => path.split_once('/')?,
    };
    bucket.bucket = name.to_owned();
    is_bucket_name(name).then(|| (bucket, key.to_owned()))
}

/// Splits the labels before the domain of AWS, such as `NAME.s3.REGION` or `s3-REGION`.
fn bucket_and_region(labels: &str) -> Option<(Option<&str>, Option<String>)> {
    let (bucket, after_s3) = match labels.rsplit_once(".s3") {
        Some((bucket, rest)) => (Some(bucket), rest),
        None => (None, labels.strip_prefix("s3")?),
    };
    let region = after_s3.rsplit('.').next()?.trim_start_matches('-');
    Some((bucket, (!region.is_empty()).then(|| region.to_owned())))
}
