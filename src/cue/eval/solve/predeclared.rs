//! The types, ranges and functions that need no import.

use std::sync::LazyLock;

use crate::eval::Evaluator;
use crate::eval::library::{Body, Call, Func, Param, R};
use crate::eval::model::error::{ErrId, args};
use crate::eval::model::history::{Mark, PlaceId, Turn};
use crate::eval::model::kind::{Code, Kind};
use crate::eval::model::program::{Expr, Op};
use crate::eval::model::value::{Data, Disjunction, FuncId, Val};
use crate::eval::model::vertex::{Conjunct, VId};
use crate::eval::model::work::Alternatives;
use crate::number::Number;
use crate::syntax::source::Pos;

const TYPES: [(&str, Kind); 6] = [
    ("bool", Kind::BOOL),
    ("int", Kind::INT),
    ("float", Kind::FLOAT),
    ("number", Kind::NUMBER),
    ("string", Kind::STRING),
    ("bytes", Kind::BYTES),
];

/// Each range with its least and greatest value, as the specification gives them.
const RANGES: [(&str, &str, &str); 14] = [
    ("uint", "0", ""),
    ("uint8", "0", "255"),
    ("uint16", "0", "65535"),
    ("uint32", "0", "4294967295"),
    ("uint64", "0", "18446744073709551615"),
    ("uint128", "0", "340282366920938463463374607431768211455"),
    ("int8", "-128", "127"),
    ("int16", "-32768", "32767"),
    ("int32", "-2147483648", "2147483647"),
    ("int64", "-9223372036854775808", "9223372036854775807"),
    (
        "int128",
        "-170141183460469231731687303715884105728",
        "170141183460469231731687303715884105727",
    ),
    (
        "float32",
        "-3.40282346638528859811704183484516925440e+38",
        "3.40282346638528859811704183484516925440e+38",
    ),
    (
        "float64",
        "-1.797693134862315708145274237317043567981e+308",
        "1.797693134862315708145274237317043567981e+308",
    ),
    ("rune", "0", "1114111"),
];

const ANY: Param = Param::of(Kind::TOP);
const INT: Param = Param::of(Kind::INT);
const LIST: Param = Param::of(Kind::LIST);
const STRUCT: Param = Param::of(Kind::STRUCT);
const STRING: Param = Param::of(Kind::STRING);
const SIZED: Param = Param::of(Kind(Kind::STRING.0 | Kind::BYTES.0 | Kind::COMPOSITE.0));

static FUNCTIONS: [Func; 14] = [
    function("len", &[SIZED], Kind::INT, length),
    function("div", &[INT, INT], Kind::INT, |call| {
        divide(call, Number::int_div)
    }),
    function("mod", &[INT, INT], Kind::INT, |call| {
        divide(call, Number::int_mod)
    }),
    function("quo", &[INT, INT], Kind::INT, |call| {
        divide(call, Number::int_quo)
    }),
    function("rem", &[INT, INT], Kind::INT, |call| {
        divide(call, Number::int_rem)
    }),
    function("__test_experiment", &[ANY], Kind::TOP, |call| {
        Ok(call.args[0])
    }),
    form("close", &[STRUCT]),
    form("and", &[LIST]),
    form("or", &[LIST]),
    form("__closeAll", &[ANY]),
    form("__reclose", &[ANY]),
    Func {
        raw: true,
        ..function("error", &[STRING], Kind::BOTTOM, user_error)
    },
    Func {
        non_concrete: true,
        ..function("matchN", &[ANY, INT, LIST], Kind::BOOL, match_schemas)
    },
    Func {
        non_concrete: true,
        ..function("matchIf", &[ANY, ANY, ANY, ANY], Kind::BOOL, match_schemas)
    },
];

const fn function(
    name: &'static str,
    params: &'static [Param],
    result: Kind,
    call: fn(&mut Call<'_>) -> R<Val>,
) -> Func {
    Func {
        name,
        package: "",
        params,
        result,
        non_concrete: false,
        raw: false,
        body: Body::Direct(call),
    }
}

/// Declares a [`Form`]. As an operand, its call gets a vertex of its own.
const fn form(name: &'static str, params: &'static [Param]) -> Func {
    Func {
        raw: true,
        ..function(name, params, Kind::TOP, |call| {
            Ok(Val::of(call.ctx.operand(call.call, call.ctx.reg.env)))
        })
    }
}

/// A function that gives conjuncts to a vertex, and computes no value.
#[derive(Clone, Copy, PartialEq)]
pub(super) enum Form {
    Close,
    And,
    Or,
    /// Closes a literal at any depth.
    CloseAll,
    /// Closes a literal if a definition is embedded in it.
    Reclose,
}

impl Form {
    pub(super) fn of(func: Func) -> Option<Form> {
        match (func.package, func.name) {
            ("", "close") => Some(Form::Close),
            ("", "and") => Some(Form::And),
            ("", "or") => Some(Form::Or),
            ("", "__closeAll") => Some(Form::CloseAll),
            ("", "__reclose") => Some(Form::Reclose),
            _ => None,
        }
    }
}

/// A part of a range such as `int & >=0 & <=255`.
enum RangeTerm {
    Integer,
    Limit(Op, Number),
}

static RANGE_TERMS: LazyLock<[(&str, Vec<RangeTerm>); RANGES.len()]> = LazyLock::new(|| {
    RANGES.map(|(name, least, greatest)| {
        let terms = [
            (!name.starts_with("float")).then_some(RangeTerm::Integer),
            number(least).map(|it| RangeTerm::Limit(Op::GreaterEqual, it)),
            number(greatest).map(|it| RangeTerm::Limit(Op::LessEqual, it)),
        ];
        (name, terms.into_iter().flatten().collect())
    })
});

fn number(text: &str) -> Option<Number> {
    match text.strip_prefix('-') {
        Some(digits) => Some(number(digits)?.neg()),
        None if text.is_empty() => None,
        None => crate::number::parse_literal(text).ok(),
    }
}

impl Evaluator {
    /// Returns the value of a predeclared name. Each can also be written with `__` in front.
    pub(crate) fn predeclared(&mut self, written: &str, pos: Pos) -> Option<Val> {
        let name = written.strip_prefix("__").unwrap_or(written);
        if let Some((_, kind)) = TYPES.iter().find(|known| known.0 == name) {
            return Some(Val::new(Data::Kind(*kind), pos));
        }
        if let Some(func) = FUNCTIONS
            .iter()
            .find(|func| func.name == name || func.name == written)
        {
            return Some(Val::new(Data::Func(self.functions.id(*func)), pos));
        }
        if written == "__no_sharing" {
            return Some(
                self.values
                    .new_conj(vec![Val::bare(Data::Kind(Kind::TOP))], pos),
            );
        }

        let (_, terms) = RANGE_TERMS.iter().find(|range| range.0 == name)?;
        let parts = Vec::from_iter(terms.iter().map(|term| match term {
            RangeTerm::Integer => Val::bare(Data::Kind(Kind::INT)),
            RangeTerm::Limit(op, limit) => {
                let limit = self.new_number(limit.clone(), Pos::NONE);
                self.values.new_bound(*op, limit, Pos::NONE)
            }
        }));
        Some(self.values.new_conj(parts, Pos::NONE))
    }

    /// Returns the name of the predeclared range that a conjunction is, if it is one.
    pub(crate) fn range_name(&self, parts: &[Val]) -> Option<&'static str> {
        let is_present = |term| parts.iter().any(|part| self.is_range_term(*part, term));
        let (name, _) = RANGE_TERMS
            .iter()
            .find(|(_, terms)| terms.len() == parts.len() && terms.iter().all(is_present))?;

        // A number that happens to have the range of a character is not meant as one.
        (*name != "rune").then_some(name)
    }

    fn is_range_term(&self, part: Val, term: &RangeTerm) -> bool {
        match term {
            RangeTerm::Integer => part.data == Data::Kind(Kind::INT),
            RangeTerm::Limit(op, limit) => {
                let bound = self.as_bound(part).filter(|it| it.op == *op);
                let number = bound.and_then(|it| self.number(it.value));
                number.is_some_and(|it| it.value.order(&limit.value).is_eq())
            }
        }
    }

    pub(super) fn take_form(
        &mut self,
        v: VId,
        argument: Conjunct,
        id: FuncId,
        form: Form,
    ) -> Result<(), ErrId> {
        match form {
            Form::Close => self.take_closed(v, argument, id),
            Form::And | Form::Or => self.take_elements(v, argument, id, form),
            Form::CloseAll | Form::Reclose => self.take_sealed(v, argument, id, form),
        }
    }

    fn take_closed(&mut self, v: VId, mut argument: Conjunct, id: FuncId) -> Result<(), ErrId> {
        let x = self.program.conjunct_expr(&argument);
        let is_plain = |literal| !self.program.struct_lit(literal).embeds;
        if !matches!(self.program.expr(x), Expr::Struct(literal) if is_plain(literal)) {
            match self.evaluate(x, argument.env) {
                Ok(Val {
                    data: Data::Kind(Kind::TOP),
                    ..
                }) if !self.reg.wait.is_some() => {
                    let cause = self.errf("struct argument must be concrete", args![]);
                    return Err(self.wrap(cause, "error in call to {}", args![id]));
                }
                Ok(value) => {
                    self.check_argument(id, 0, x, value)?;

                    // As in `cue`, a disjunction that has a default stays open.
                    let owner = self.vertices[value.vertex().unwrap_or_default()].owner;
                    if matches!(self.vertices[owner].base.data, Data::Disj(_)) {
                        self.take_value(v, argument, Val::of(owner));
                        return Ok(());
                    }
                }
                // The copy may know more than the argument alone.
                Err(_) => self.over_limit().into_result()?,
            }
        }
        let mark = Mark::Close(self.vertices[v].key);
        argument.info.marks =
            self.frames
                .add_mark(argument.info.marks, mark, self.key_of(&argument));
        if self.program.is_reference(x) {
            self.caches.closed_references.insert(x);
        } else {
            argument.info.place =
                self.frames
                    .add_place(argument.info.place, x, Turn::Copy(PlaceId::NONE, x));
        }
        self.take(v, argument);
        Ok(())
    }

    fn take_sealed(
        &mut self,
        v: VId,
        mut argument: Conjunct,
        id: FuncId,
        form: Form,
    ) -> Result<(), ErrId> {
        let x = self.program.conjunct_expr(&argument);
        if self.embedding_opens(self.reg.src) {
            return Err(self.errf(
                "{} may only be used when explicitopen is enabled",
                args![id],
            ));
        }
        if !matches!(
            self.program.expr(x),
            Expr::Struct(_) | Expr::List(_) | Expr::Call(..)
        ) {
            return Err(self.errf("argument must be a struct or list literal", args![]));
        }

        let has_definition = |ev: &mut Self| {
            let alone = ev.operand(x, argument.env);
            ev.head(alone);
            ev.vertices[ev.chosen(alone)]
                .literals()
                .iter()
                .any(|literal| literal.info.from_def)
        };
        if form == Form::CloseAll || has_definition(self) {
            argument.info = self.sealed(v, argument.info, self.key_of(&argument));
        }
        self.take(v, argument);
        Ok(())
    }

    fn atom_or_vertex(&mut self, element: VId) -> Val {
        let is_reference = |conjunct: &Conjunct| {
            self.program
                .is_reference(self.program.conjunct_expr(conjunct))
        };
        if !self.conjuncts(element).iter().any(is_reference) {
            self.head(element);
        }
        let vertex = &self.vertices[self.deref(element)];
        if vertex.base.is_atom() && vertex.arcs.is_empty() && !vertex.may_change() {
            vertex.base
        } else {
            Val::of(element)
        }
    }

    fn take_elements(
        &mut self,
        v: VId,
        argument: Conjunct,
        id: FuncId,
        form: Form,
    ) -> Result<(), ErrId> {
        let x = self.program.conjunct_expr(&argument);
        let list = self.evaluate(x, argument.env)?;
        self.check_argument(id, 0, x, list)?;
        let Some(list) = list.vertex() else {
            return Err(self.wrong_type(list, Kind::LIST, None));
        };

        let values: Vec<Val> = self
            .read_fields(list)?
            .into_iter()
            .map(|element| self.atom_or_vertex(element))
            .collect();
        if form == Form::And {
            for (number, value) in (0..).zip(values) {
                let mut element = argument;
                element.info.place =
                    self.frames
                        .add_place(argument.info.place, x, Turn::Round(number));
                self.take_value(v, element, value);
            }
        } else if values.is_empty() {
            let cause = self.errf_at(
                Code::Incomplete,
                self.reg.src,
                "empty list in call to or",
                args![],
            );
            return Err(self.wrap(cause, "error in call to {}", args![id]));
        } else {
            let choice = self.values.new_disj(
                Disjunction {
                    values,
                    defaults: 0,
                    has_defaults: false,
                },
                Pos::NONE,
            );
            if let Data::Disj(d) = choice.data {
                self.take_choice(v, argument, Alternatives::Evaluated(d));
            }
        }
        Ok(())
    }
}

fn length(call: &mut Call<'_>) -> R<Val> {
    let value = call.args[0];
    let ev = &mut *call.ctx;
    let length = match (value.vertex(), ev.text_of(value)) {
        (_, Some(text)) => text.len(),
        (Some(v), _) => ev.data_count(v),
        _ => {
            return call.not_yet(
                "incomplete argument {} (type {})",
                args![value, call.ctx.kind(value)],
            );
        }
    };
    Ok(ev.new_int(length as i64))
}

/// `div`, `mod`, `quo` and `rem`. The kinds of the arguments have been checked.
fn divide(call: &mut Call<'_>, operation: fn(&Number, &Number) -> Option<Number>) -> R<Val> {
    let mut numbers = Vec::new();
    for value in call.args.clone() {
        match call.ctx.number(value) {
            Some(number) => numbers.push(number),
            None => {
                let purpose = Some(call.func.name);
                return Ok(Val::error(call.ctx.wrong_type(
                    value,
                    Kind::NUMBER,
                    purpose,
                )));
            }
        }
    }

    match operation(&numbers[0], &numbers[1]) {
        Some(result) => Ok(call.ctx.new_number(result, call.pos())),
        None => call.fail_text("division by zero"),
    }
}

/// `error(text)`. A part of an interpolation that has no value is shown as it is written.
fn user_error(call: &mut Call<'_>) -> R<Val> {
    let x = call.expr(0);
    let ev = &mut *call.ctx;
    let env = ev.reg.env;
    let mut text = Vec::new();
    if let Expr::Interpolation(_, parts) = ev.program.expr(x) {
        for part in ev.program.arg_list(parts).to_vec() {
            match ev.evaluate(part, env) {
                Ok(value) if ev.spell(value, &mut text).is_ok() => {}
                Ok(value) => {
                    ev.finalize(value.vertex().unwrap_or_default());
                    text.extend(ev.compact(value).bytes());
                }
                Err(_) => text.extend(ev.compact_expr(part).bytes()),
            }
        }
    } else if let Ok(value) = ev.evaluate(x, env) {
        _ = ev.spell(value, &mut text);
    }
    Ok(ev.err_val(Code::User, "{}", args![&*String::from_utf8_lossy(&text)]))
}

fn match_schemas(call: &mut Call<'_>) -> R<Val> {
    let result = match call.args[..] {
        [value, count, schemas] if call.is_validator => call.ctx.match_n(value, count, schemas),
        [value, condition, then, otherwise] if call.is_validator => {
            call.ctx.match_if(value, [condition, then, otherwise])
        }
        _ => {
            return call.fail(
                "{} is a validator and should not be used as a function",
                args![call.func.name],
            );
        }
    };
    Ok(result.map_or_else(Val::error, |()| call.ctx.new_bool(true)))
}
