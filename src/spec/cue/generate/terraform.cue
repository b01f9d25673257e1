// Package terraform has the functions of Terraform that CUE lacks, under their own names and with
// the same arguments:
//
//	subnet: (terraform.#cidrsubnet & {args: ["10.0.0.0/16", 8, 2]}).result
//
// As in Terraform, maps are read in the order of their keys, and a number or a bool is converted
// where a string is wanted. A set is a sorted list.
package terraform

import (
	"encoding/json"
	"list"
	"math"
	"net"
	"regexp"
	"strconv"
	"strings"
	"text/template"
)

// Each function that reads the values of its arguments first copies them as plain data, through JSON.
// That applies defaults. It also keeps calls apart: a reference to `args` would evaluate an inner call
// again as part of the outer one, which CUE reports as a structural cycle. An argument that is
// missing becomes an error, so that a default can replace the call.

// In Terraform 1.0 equals 1, so the functions that compare elements drop such fractions outside of strings.
_zeroFraction: #"("(?:[^"\\]|\\.)*")|\.0+\b"#

// tostring(value) converts a number or a bool to a string. Null stays null.
#tostring: {
	args: [null | bool | number | string]
	let data = json.Marshal(args)
	let given = json.Unmarshal([if data == _|_ {error("wrong arguments \(args)")}, data][0])
	let value = given[0]
	if value == null {result: null}
	if value != null && (value+0) == _|_ {result: "\(value)"}

	// 102 is the letter f: the notation without an exponent.
	if (value + 0) != _|_ {
		if math.Round(value) == value {result: "\(math.Round(value))"}
		if math.Round(value) != value {result: strconv.FormatFloat(value, 102, -1, 64)}
	}
}

// tonumber(value) converts a string to a number. Null stays null.
#tonumber: {
	args: [null | number | string]
	let data = json.Marshal(args)
	let given = json.Unmarshal([if data == _|_ {error("wrong arguments \(args)")}, data][0])
	let value = given[0]
	if (value + "") == _|_ {result: value}
	if (value + "") != _|_ {
		result: number & json.Unmarshal(regexp.ReplaceAll(#"^\+?(-?)0*(\d)"#, value, "$1$2"))
	}
}

// tobool(value) converts "true" or "false" to a bool. Null stays null.
#tobool: {
	args: [null | bool | "true" | "false" | "1" | "0"]
	let data = json.Marshal(args)
	let given = json.Unmarshal([if data == _|_ {error("wrong arguments \(args)")}, data][0])
	let value = given[0]
	if (value + "") == _|_ {result: value}
	if (value + "") != _|_ {result: value == "true" || value == "1"}
}

// toset(list) sorts a list of strings or numbers, and removes its duplicates.
#toset: {
	args: [[...]]
	let data = json.Marshal(args)
	let given = json.Unmarshal([if data == _|_ {error("wrong arguments \(args)")}, data][0])
	let items = given[0]
	let texts = [for item in items if (item + "") != _|_ {item}]
	let numbers = [for item in items if (item + 0) != _|_ {item}]
	let scalars = [for item in items if "\(item)" != _|_ {item}]
	let sorted = [
		if len(numbers) == len(items) {list.Sort(numbers, list.Ascending)},
		if len(texts) > 0 && len(scalars) == len(items) {(#sort & {args: [scalars]}).result},
		items,
	][0]
	result: (#distinct & {args: [sorted]}).result
}

// length(value) counts the characters of a string, or the elements of a list or map.
#length: {
	args: [_]
	if (args[0] + "") != _|_ {result: len((_#characters & {text: "\(args[0])"}).result)}
	if args[0] != null && (args[0]+"") == _|_ {result: len([for _ in args[0] {0}])}
}

// merge(map, ...) combines maps. A later value replaces an earlier one, and null maps are skipped.
#merge: {
	args: [...]
	let data = json.Marshal(args)
	let given = json.Unmarshal([if data == _|_ {error("wrong arguments \(args)")}, data][0])
	let maps = [for map in given if map != null {map}]
	result: {
		for at, map in maps
		let later = list.Drop(maps, at+1)
		for key, value in map
		if len([for other in later if other[key] != _|_ {0}]) == 0 {(key): value}
	}
}

// lookup(map, key, default) returns the value at a key, or the default if there is no such key.
#lookup: {
	args: [_, _, _]
	let data = json.Marshal(args)
	let given = json.Unmarshal([if data == _|_ {error("wrong arguments \(args)")}, data][0])
	let name = "\(given[1])"
	result: [for key, value in given[0] if key == name {value}, given[2]][0]
}

// keys(map) returns the keys of a map, sorted.
#keys: {
	args: [_]
	result: list.SortStrings([for key, _ in *args[0] | error("wrong argument: \(args[0])") {key}])
}

// values(map) returns the values of a map, in the order of their keys.
#values: {
	args: [_]
	let data = json.Marshal(args)
	let given = json.Unmarshal([if data == _|_ {error("wrong arguments \(args)")}, data][0])
	let map = given[0]
	result: [for key in list.SortStrings([for key, _ in map {key}]) {map[key]}]
}

// zipmap(keys, values) makes a map of two lists. Of equal keys the last one counts.
#zipmap: {
	args: [[...], [...]]
	let data = json.Marshal(args)
	let given = json.Unmarshal([if data == _|_ {error("wrong arguments \(args)")}, data][0])
	if len(given[0]) != len(given[1]) {result: error("zipmap: the lists differ in length")}
	let names = [for key in given[0] {"\(key)"}]
	result: {
		for name in list.SortStrings(names) {
			(name): given[1][list.Max([for index, other in names if other == name {index}])]
		}
	}
}

// transpose(map) swaps the keys and the values of a map of lists.
#transpose: {
	args: [_]
	let data = json.Marshal(args)
	let given = json.Unmarshal([if data == _|_ {error("wrong arguments \(args)")}, data][0])
	let keys = list.SortStrings([for key, _ in given[0] {key}])
	result: {
		for name in list.SortStrings([for items in given[0] for item in items {"\(item)"}]) {
			(name): [for key in keys for item in given[0][key] if "\(item)" == name {key}]
		}
	}
}

// coalesce(value, ...) returns the first value that is neither null nor an empty string.
#coalesce: {
	args: [...]
	let data = json.Marshal(args)
	let given = json.Unmarshal([if data == _|_ {error("wrong arguments \(args)")}, data][0])
	let found = [for value in given if value != null if !list.Contains([""], value) {value}]
	let hasText = len([for value in given if (value + "") != _|_ {0}]) > 0
	if len(found) == 0 {result: error("coalesce: all values are null or empty")}
	if len(found) > 0 && !hasText {result: found[0]}
	if len(found) > 0 && hasText {result: (#tostring & {args: [found[0]]}).result}
}

// coalescelist(list, ...) returns the first list that is not empty.
#coalescelist: {
	args: [...]
	let data = json.Marshal(args)
	let given = json.Unmarshal([if data == _|_ {error("wrong arguments \(args)")}, data][0])
	let found = [for items in given if items != null if len(items) > 0 {items}]
	if len(found) == 0 {result: error("coalescelist: all lists are empty")}
	if len(found) > 0 {result: found[0]}
}

// compact(list) removes the nulls and empty strings from a list.
#compact: {
	args: [[...]]
	let data = json.Marshal(args)
	let given = json.Unmarshal([if data == _|_ {error("wrong arguments \(args)")}, data][0])
	result: [for item in given[0] if item != null if "\(item)" != "" {(#tostring & {args: [item]}).result}]
}

// distinct(list) keeps only the first of equal elements.
#distinct: {
	args: [[...]]
	let data = regexp.ReplaceAll(_zeroFraction, json.Marshal(args), "$1")
	let given = json.Unmarshal([if data == _|_ {error("wrong arguments \(args)")}, data][0])
	let items = given[0]
	result: [for index, item in items if !list.Contains(list.Take(items, index), item) {item}]
}

// element(list, index) returns an element. An index outside the list wraps around.
#element: {
	args: [[_, ...], _]
	let data = json.Marshal(args)
	let given = json.Unmarshal([if data == _|_ {error("wrong arguments \(args)")}, data][0])
	result: given[0][mod(math.Round(json.Unmarshal("\(given[1])")), len(given[0]))]
}

// index(list, value) returns the position of the first element that equals a value.
#index: {
	args: [[...], _]
	let data = regexp.ReplaceAll(_zeroFraction, json.Marshal(args), "$1")
	let given = json.Unmarshal([if data == _|_ {error("wrong arguments \(args)")}, data][0])
	let found = [for position, item in given[0] if list.Contains([item], given[1]) {position}]
	if len(found) == 0 {result: error("index: the list does not contain the value")}
	if len(found) > 0 {result: found[0]}
}

// one(list) returns the only element of a list, or null if it is empty.
#one: {
	args: [[...]]
	let data = json.Marshal(args)
	let given = json.Unmarshal([if data == _|_ {error("wrong arguments \(args)")}, data][0])
	if len(given[0]) > 1 {result: error("one: the list has more than one element")}
	if len(given[0]) <= 1 {result: [for item in given[0] {item}, null][0]}
}

// sort(list) sorts a list as strings.
#sort: {
	args: [[...]]
	let data = json.Marshal(args)
	let given = json.Unmarshal([if data == _|_ {error("wrong arguments \(args)")}, data][0])
	result: list.SortStrings([for item in given[0] {(#tostring & {args: [item]}).result}])
}

// setunion(list, ...) returns the elements that are in any of the lists.
#setunion: {
	args: [...[...]]
	let data = json.Marshal(args)
	let given = json.Unmarshal([if data == _|_ {error("wrong arguments \(args)")}, data][0])
	let all = list.Concat(given)
	result: (#toset & {args: [all]}).result
}

// setintersection(list, ...) returns the elements that are in all of the lists.
#setintersection: {
	args: [[...], ...[...]]
	let data = regexp.ReplaceAll(_zeroFraction, json.Marshal(args), "$1")
	let given = json.Unmarshal([if data == _|_ {error("wrong arguments \(args)")}, data][0])
	let sets = given
	let shared = [for item in sets[0] if len([for set in sets if !list.Contains(set, item) {0}]) == 0 {item}]
	result: (#toset & {args: [shared]}).result
}

// setsubtract(a, b) returns the elements of a that are not in b.
#setsubtract: {
	args: [[...], [...]]
	let data = regexp.ReplaceAll(_zeroFraction, json.Marshal(args), "$1")
	let given = json.Unmarshal([if data == _|_ {error("wrong arguments \(args)")}, data][0])
	let rest = [for item in given[0] if !list.Contains(given[1], item) {item}]
	result: (#toset & {args: [rest]}).result
}

// setproduct(list, ...) returns every combination of one element from each list.
#setproduct: {
	args: [[...], [...], ...[...]]
	let data = json.Marshal(args)
	let given = json.Unmarshal([if data == _|_ {error("wrong arguments \(args)")}, data][0])
	let sizes = [for items in given {len(items)}]
	result: [for n in list.Range(0, list.Product(sizes), 1) {
		[for at, items in given {items[mod(div(n, list.Product(list.Drop(sizes, at+1))), len(items))]}]
	}]
}

// range(end), range(start, end) or range(start, end, step) returns a list of numbers.
#range: {
	args: [number, ...number] & list.MaxItems(3)
	let data = json.Marshal(args)
	let given = json.Unmarshal([if data == _|_ {error("wrong arguments \(args)")}, data][0])
	let start = [if len(given) > 1 {given[0]}, 0][0]
	let end = given[list.Min([1, len(given) - 1])]
	result: list.Range(start, end, [if len(given) > 2 {given[2]}, if end < start {-1}, 1][0])
}

// join(separator, list, ...) joins the elements of lists.
#join: {
	args: [string, ...[...]]
	let data = json.Marshal(args)
	let given = json.Unmarshal([if data == _|_ {error("wrong arguments \(args)")}, data][0])
	let texts = [for items in list.Drop(given, 1) for item in items {(#tostring & {args: [item]}).result}]
	result: strings.Join(texts, given[0])
}

// replace(text, search, replacement) replaces each match. A search between slashes is a regular expression.
#replace: {
	args: [_, string, _]
	let data = json.Marshal(args)
	let given = json.Unmarshal([if data == _|_ {error("wrong arguments \(args)")}, data][0])
	let isPattern = given[1] =~ "^(?s)/.*/$"
	let pattern = strings.TrimSuffix(strings.TrimPrefix(given[1], "/"), "/")
	if isPattern {result: regexp.ReplaceAll(pattern, "\(given[0])", "\(given[2])")}
	if !isPattern {result: strings.Replace("\(given[0])", given[1], "\(given[2])", -1)}
}

// substr(text, offset, length) returns a part of a text. A negative offset counts from the end, and a
// negative length takes the rest.
#substr: {
	args: [_, int, int]
	let data = json.Marshal(args)
	let given = json.Unmarshal([if data == _|_ {error("wrong arguments \(args)")}, data][0])
	let all = (_#characters & {text: "\(given[0])"}).result
	let rest = list.Drop(all, [if given[1] < 0 {list.Max([0, len(all) + given[1]])}, given[1]][0])
	result: strings.Join(list.Take(rest, [if given[2] < 0 {len(rest)}, given[2]][0]), "")
}

// title(text) capitalises the first letter of each word.
#title: {
	args: [_]
	let data = json.Marshal(args)
	let given = json.Unmarshal([if data == _|_ {error("wrong arguments \(args)")}, data][0])
	result: strings.Join([for word in (#regexall & {args: [#"(?s)[\w\pL\pN\pM]+|."#, whole]}).result {
		let characters = strings.Split(word, "")
		strings.ToUpper(characters[0]) + strings.Join(list.Drop(characters, 1), "")
	}], "")
	let whole = "\(given[0])"
}

// regexall(pattern, text) returns all matches: each as a string, or as a list or map of its groups.
// Unlike in Terraform, a group that matches nothing is an empty string and not null.
#regexall: {
	args: [string, _]
	let data = json.Marshal(args)
	let given = json.Unmarshal([if data == _|_ {error("wrong arguments \(args)")}, data][0])
	let pattern = given[0]
	let text = "\(given[1])"
	if text !~ pattern {result: []}
	if text =~ pattern {
		let matches = regexp.FindAllSubmatch(pattern, text, -1)
		let isNamed = pattern =~ #"\(\?P?<\w+>"#
		if isNamed {result: regexp.FindAllNamedSubmatch(pattern, text, -1)}
		if !isNamed && len(matches[0]) == 1 {result: [for match in matches {match[0]}]}
		if !isNamed && len(matches[0]) > 1 {result: [for match in matches {list.Drop(match, 1)}]}
	}
}

// regex(pattern, text) returns the first match, in the form that regexall gives it.
#regex: {
	args: [string, _]
	let data = json.Marshal(args)
	let given = json.Unmarshal([if data == _|_ {error("wrong arguments \(args)")}, data][0])
	let matches = (#regexall & {args: given}).result
	if len(matches) == 0 {result: error("regex: the pattern does not match")}
	if len(matches) > 0 {result: matches[0]}
}

// format(pattern, value, ...) puts values in the place of verbs such as %s, %03d, %.2f, %q and %v.
#format: {
	args: [string, ...]
	let data = json.Marshal(args)
	let given = json.Unmarshal([if data == _|_ {error("wrong arguments \(args)")}, data][0])
	let pieces = (#regexall & {args: [#"%([-+# 0-9.]*)(?:\[(\d+)\])?([a-zA-Z])|(%%|[^%]+)"#, given[0]]}).result
	let verbs = [for at, piece in pieces if piece[2] != "" {at}]
	result: strings.Join([for at, piece in pieces {
		if piece[2] == "" {strings.Replace(piece[3], "%%", "%", 1)}
		if piece[2] != "" {
			// A verb takes the value after that of the verb before it, unless it names one.
			let before = [for position in verbs if position <= at {pieces[position][1]}]
			let numbers = [len(before), for n, named in before if named != "" {strconv.Atoi(named) + len(before) - 1 - n}]
			(_#verb & {flags: piece[0], verb: piece[2], value: given[numbers[len(numbers)-1]]}).result
		}
	}], "")
}

// formatlist(pattern, value, ...) calls format once for each element of the values that are lists.
#formatlist: {
	args: [string, ...]
	let data = json.Marshal(args)
	let given = json.Unmarshal([if data == _|_ {error("wrong arguments \(args)")}, data][0])
	let lengths = [for value in given if list.Take(value, 0) != _|_ {len(value)}, 1]
	result: [for at in list.Range(0, lengths[0], 1) {
		(#format & {args: [for value in given {
			if list.Take(value, 0) != _|_ {value[at]}
			if list.Take(value, 0) == _|_ {value}
		}]}).result
	}]
}

// jsonencode(value) returns Terraform's JSON text, with sorted keys and with <, > and & escaped.
// The value may be nested 16 levels deep.
#jsonencode: {
	args: [_]
	let data = json.Marshal(args)
	let given = json.Unmarshal([if data == _|_ {error("wrong arguments \(args)")}, data][0])
	let plain = json.Marshal((_#sorted["16"] & {value: json.Unmarshal(json.Marshal(given[0]))}).result)
	let escaped = strings.Replace(strings.Replace(plain, "<", #"\u003c"#, -1), ">", #"\u003e"#, -1)
	result: strings.Replace(escaped, "&", #"\u0026"#, -1)
}

// cidrsubnet(prefix, newbits, netnum) returns the subnet with that number among those that are newbits longer.
#cidrsubnet: {
	args: [string, int & >=0, int & >=0]
	let data = json.Marshal(args)
	let given = json.Unmarshal([if data == _|_ {error("wrong arguments \(args)")}, data][0])
	let network = net.ParseCIDR(given[0])
	if given[2] >= math.Round(math.Pow(2, given[1])) {
		result: error("cidrsubnet: \(given[1]) new bits have no room for the number \(given[2])")
	}
	result: net.AddIPCIDR("\(network.prefix_addr)/\(network.prefix_len+given[1])", given[2])
}

// cidrsubnets(prefix, newbits, ...) returns consecutive subnets, one for each number of new bits.
#cidrsubnets: {
	args: [string, ...int & >0]
	let data = json.Marshal(args)
	let given = json.Unmarshal([if data == _|_ {error("wrong arguments \(args)")}, data][0])
	let prefix = given[0]
	let bits = list.Drop(given, 1)
	_numbers: [for at, own in bits {
		if at == 0 {0}
		if at > 0 {math.Ceil((_numbers[at-1] + 1) * math.Pow(2, own) / math.Pow(2, bits[at-1]))}
	}]
	result: [for at, own in bits {(#cidrsubnet & {args: [prefix, own, _numbers[at]]}).result}]
}

// cidrhost(prefix, hostnum) returns the address with that number. A negative one counts from the end.
#cidrhost: {
	args: [string, int]
	let data = json.Marshal(args)
	let given = json.Unmarshal([if data == _|_ {error("wrong arguments \(args)")}, data][0])
	let network = net.ParseCIDR(given[0])
	let width = [if strings.Contains(given[0], ":") {128}, 32][0]
	let size = list.Product([for _ in list.Range(network.prefix_len, width, 1) {2}])
	if given[1] >= size || given[1] < -size {result: error("cidrhost: \(given[0]) has no host \(given[1])")}
	result: net.AddIP(network.prefix_addr, mod(given[1], size))
}

// cidrnetmask(prefix) returns the mask of an IPv4 network, such as 255.255.0.0.
#cidrnetmask: {
	args: [string]
	let data = json.Marshal(args)
	let given = json.Unmarshal([if data == _|_ {error("wrong arguments \(args)")}, data][0])
	if strings.Contains(given[0], ":") {result: error("cidrnetmask: only an IPv4 network has a mask")}
	result: net.ParseCIDR(given[0]).prefix_mask
}

// The characters of a text as a reader sees them: a letter with its accents, or a whole emoji.
_#characters: {
	text: string
	let one = #"\PM[\pM\x{1F3FB}-\x{1F3FF}]*"#
	result: (#regexall & {args: [#"\r\n|[\x{1F1E6}-\x{1F1FF}]{2}|\#(one)(?:\x{200D}\#(one))*|\pM+"#, text]}).result
}

// The text of one verb of format.
_#verb: {
	flags: string
	verb:  string
	value: _
	let isScalar = json.Marshal(value) !~ #"^[\[{]|^null$"#
	let given = value
	let asNumber = (#tonumber & {args: [given]}).result
	if verb =~ "[dboxX]" {_printf: ["%\(flags)\(verb)", math.Round(asNumber)]}
	if verb =~ "[eEfgG]" {_printf: ["%\(flags)\(verb)", asNumber + 0.0]}
	if verb =~ "[st]" || verb == "v" && isScalar && flags != "#" {
		_printf: ["%\(flags)s", string & (#tostring & {args: [given]}).result]
	}
	if verb == "v" && (!isScalar || flags == "#") {_printf: ["%s", (#jsonencode & {args: [given]}).result]}
	if verb == "q" {_printf: ["%\(flags)s", (#jsonencode & {args: ["\(given)"]}).result]}
	_printf: [string, _]
	result: template.Execute("{{printf .pattern .value}}", {pattern: _printf[0], "value": _printf[1]})
}

// A value with the keys of its maps sorted. CUE has no recursion, so each level has its own copy.
_#sorted: {
	"0": {value: null | bool | number | string, result: value}
	for level in list.Range(1, 17, 1) {
		"\(level)": {
			value: _
			let given = value
			let below = "\(level-1)"
			if (given & (null | bool | number | string)) != _|_ {result: given}
			if (given & [...]) != _|_ {result: [for item in given {(_#sorted[below] & {"value": item}).result}]}
			if (given & {...}) != _|_ {
				result: {
					for key in list.SortStrings([for key, _ in given {key}]) {
						(key): (_#sorted[below] & {"value": given[key]}).result
					}
				}
			}
		}
	}
}
