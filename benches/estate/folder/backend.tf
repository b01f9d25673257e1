terraform {
  backend "s3" {
    bucket                      = "BUCKET"
    key                         = "estate.tfstate"
    region                      = "us-east-1"
    endpoints                   = { s3 = "ENDPOINT" }
    use_path_style              = true
    use_lockfile                = true
    skip_credentials_validation = true
    skip_metadata_api_check     = true
    skip_requesting_account_id  = true
    skip_s3_checksum            = true
  }
}
