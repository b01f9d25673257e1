//! The counterparts of Terraform's functions, for advice and for `adopt`.

pub(crate) mod package;

pub use pravo_terraform::pure::exists as is_in_package;

use crate::cue::generate::FUNCTIONS_IMPORT;

/// The name of the call that pads a number for `format`. No function of Terraform can have it.
pub const PRINTF: &str = "%d";

/// The functions of the standard library: the name, the types of the arguments and of the result as
/// letters, and the form, in which `@` begins a member of a package.
pub const STANDARD: [(&str, &str, &str); 34] = [
    ("lower", "s>s", "@strings.ToLower($0)"),
    ("upper", "s>s", "@strings.ToUpper($0)"),
    ("trimspace", "s>s", "@strings.TrimSpace($0)"),
    ("trim", "ss>s", "@strings.Trim($0, $1)"),
    ("trimprefix", "ss>s", "@strings.TrimPrefix($0, $1)"),
    ("trimsuffix", "ss>s", "@strings.TrimSuffix($0, $1)"),
    ("chomp", "s>s", "@strings.TrimRight($0, \"\\r\\n\")"),
    (
        "indent",
        "ns>s",
        "@strings.Replace($1, \"\\n\", \"\\n\"+@strings.Repeat(\" \", $0), -1)",
    ),
    ("parseint", "sn>n", "@strconv.ParseInt($0, $1, 0)"),
    ("startswith", "ss>b", "@strings.HasPrefix($0, $1)"),
    ("endswith", "ss>b", "@strings.HasSuffix($0, $1)"),
    ("strcontains", "ss>b", "@strings.Contains($0, $1)"),
    ("split", "ss>S", "@strings.Split($1, $0)"),
    ("basename", "s>s", "@path.Base($0, \"unix\")"),
    ("dirname", "s>s", "@path.Dir($0, \"unix\")"),
    ("contains", "__>b", "@list.Contains($0, $1)"),
    ("flatten", "_>L", "@list.FlattenN($0, -1)"),
    ("slice", "_nn>0", "@list.Slice($0, $1, $2)"),
    ("reverse", "_>0", "@list.Reverse($0)"),
    ("sum", "N>n", "@list.Sum($0)"),
    ("alltrue", "_>b", "(!@list.Contains($0, false))"),
    ("anytrue", "_>b", "@list.Contains($0, true)"),
    ("abs", "n>n", "@math.Abs($0)"),
    ("ceil", "n>n", "@math.Ceil($0)"),
    ("floor", "n>n", "@math.Floor($0)"),
    ("base64encode", "s>s", "@encoding/base64.Encode(null, $0)"),
    (
        "base64decode",
        "s>s",
        "\"\\(@encoding/base64.Decode(null, $0))\"",
    ),
    ("md5", "s>s", "@encoding/hex.Encode(@crypto/md5.Sum($0))"),
    ("sha1", "s>s", "@encoding/hex.Encode(@crypto/sha1.Sum($0))"),
    (
        "sha256",
        "s>s",
        "@encoding/hex.Encode(@crypto/sha256.Sum256($0))",
    ),
    (
        "base64sha256",
        "s>s",
        "@encoding/base64.Encode(null, @crypto/sha256.Sum256($0))",
    ),
    (PRINTF, "sn>s", "@text/template.Execute($0, $1)"),
    ("jsondecode", "s>_", "@encoding/json.Unmarshal($0)"),
    ("yamldecode", "s>_", "@encoding/yaml.Unmarshal($0)"),
];

/// Says what to write for a call of a function of Terraform.
pub(crate) fn instead_of(name: &str) -> Option<String> {
    let form = match name {
        "length" => "len($0)",
        "try" => "a default: *a.b | default",
        "lookup" => "a default: *m[key] | default",
        "can" => "a.b != _|_",
        "tostring" => "\"\\($0)\"",
        "tolist" | "tomap" | "nonsensitive" => "the value alone",
        "format" => "an interpolation, \"\\(a)-\\(b)\", or use #format of pravo.dev/terraform",
        "concat" => "@list.Concat([$0, $1])",
        "min" => "@list.Min([$0, $1])",
        "max" => "@list.Max([$0, $1])",
        "range" => "@list.Range(0, $0, 1)",
        "pow" => "@math.Pow($0, $1)",
        "join" => "@strings.Join($1, $0)",
        "jsonencode" => "@encoding/json.Marshal($0)",
        "yamlencode" => "@encoding/yaml.Marshal($0)",
        "list" | "set" | "tuple" => "the type as [...string]",
        "map" => "the type as {[string]: string}",
        "object" => "the type as {name: string}",
        "optional" => "name?: string, or with a default: name: *\"a\" | string",
        "timestamp" | "plantimestamp" => "a resource of the type time_static",
        "uuid" => "a resource of the type random_uuid",
        "sensitive" => "the secret as a pravo.#Env with sensitive: true",
        _ if name.starts_with("file") || name == "templatefile" => {
            let text = "write @extern(embed) above the package clause, and then text: _ \
                        @embed(file=\"a.txt\",type=text); \"text/template\" fills in a template";
            return Some(text.to_owned());
        }
        _ if is_in_package(name) && STANDARD.iter().all(|(known, ..)| *known != name) => {
            return Some(format!(
                "import \"{FUNCTIONS_IMPORT}\" and write (terraform.#{name} & {{args: […]}}).result"
            ));
        }
        _ => STANDARD.iter().find(|(known, ..)| *known == name)?.2,
    };
    Some(spelled_out(form))
}

/// Turns a form of [`STANDARD`] into advice, with the imports that it needs.
fn spelled_out(form: &str) -> String {
    let mut code = form
        .replace("$0", "a")
        .replace("$1", "b")
        .replace("$2", "c");
    let mut imports = Vec::new();
    for (path, _) in form.split('@').skip(1).filter_map(|it| it.split_once('.')) {
        code = code.replace(&format!("@{path}"), path.rsplit('/').next().unwrap_or(path));
        imports.push(format!("\"{path}\""));
    }

    imports.dedup();
    if imports.is_empty() {
        format!("write {code}")
    } else {
        format!("import {} and write {code}", imports.join(", "))
    }
}
