//! Adapts a call of the evaluator to a standard function, and its result back to a value.

mod documents;
mod faults;

use self::faults::{code_of, error_handle};
use super::call::Call;
use super::host::{
    Check, Data, Elements, Equality, ErrorHandle, Failure, Format, Handle, Host, Part, Place,
    Purpose, Scalar, StructShape,
};
use super::kind::Kind;
use super::registry::Function;
use crate::eval::Evaluator;
use crate::eval::error::{Arg, ErrId};
use crate::eval::kind::{ArcType, Code};
use crate::eval::library::{self, R};
use crate::eval::program::{self, Decl, Elem, Expr, StructLit, XId};
use crate::eval::validate::Config;
use crate::eval::value::{Data as Of, Val};
use crate::eval::vertex::{Conjunct, EnvId, VId};
use crate::openapi::{self, Request};
use crate::print::{DataError, DataStyle, deeper, to_data};
use crate::syntax::source::Pos;

impl library::Adapter for Function {
    fn run(&'static self, call: &mut library::Call<'_>) -> R<Val> {
        run(self, call)
    }
}

fn run(function: &'static Function, call: &mut library::Call<'_>) -> R<Val> {
    let mut host = EvaluatorHost {
        ev: call.ctx,
        values: Vec::new(),
    };
    let arguments = call.args.iter().map(|v| host.handle(*v)).collect();
    let validator = call.is_validator;
    let mut inner = Call {
        host: &mut host,
        function,
        arguments,
        validator,
    };
    let outcome = (function.run)(&mut inner);

    match outcome {
        Ok(_) if function.result == Kind::BOTTOM => Ok(Val::UNSET),
        Ok(data) => Ok(host.make(data)),
        Err(Failure::Invalid { .. } | Failure::Unfit { .. }) if !validator => {
            Ok(host.ev.new_bool(false))
        }
        Err(Failure::Invalid { text, .. }) if text.is_empty() => Ok(host.ev.new_bool(false)),
        Err(Failure::Invalid {
            text,
            at,
            incomplete,
        }) => {
            let args = vec![Arg::Text(text.into())];
            let e = host.fault_of(code_of(incomplete), "{}", args, &at);
            Ok(Val::bare(Of::Err(e)))
        }
        Err(Failure::Unfit {
            template,
            parts,
            at,
        }) => {
            let mut args: Vec<Arg> = parts.into_iter().map(|p| host.part(p)).collect();
            host.ev.freeze_args(&mut args);
            let e = host.fault_of(Code::Eval, template, args, &at);
            host.ev.set_error_path(e);
            Ok(Val::bare(Of::Err(e)))
        }
        Err(Failure::Fatal(text)) if function.result == Kind::BOTTOM => {
            let e = host.placed_fault(text, None, false);
            Ok(Val::bare(Of::Err(ErrId(e.0 as u32))))
        }
        Err(Failure::Fatal(text)) => Ok(host.fail(Code::Eval, text)),
        Err(Failure::Incomplete(text)) => Ok(host.fail(Code::Incomplete, text)),
        Err(Failure::Error(e)) => Ok(Val::bare(Of::Err(ErrId(e.0 as u32)))),
        Err(Failure::Errors(list)) => {
            let joined = list.into_iter().fold(ErrId(0), |joined, e| {
                host.ev.combine(joined, ErrId(e.0 as u32))
            });
            Ok(Val::bare(Of::Err(joined)))
        }
    }
}

struct EvaluatorHost<'a> {
    ev: &'a mut Evaluator,
    values: Vec<Val>,
}

impl EvaluatorHost<'_> {
    fn handle(&mut self, v: Val) -> Handle {
        self.values.push(v);
        Handle(self.values.len() as u64 - 1)
    }

    fn val(&self, h: Handle) -> Val {
        self.values.get(h.0 as usize).copied().unwrap_or(Val::UNSET)
    }

    fn part(&self, part: Part) -> Arg {
        match part {
            Part::Value(h) => Arg::Val(self.val(h)),
            Part::Count(n) => Arg::Int(n as i64),
        }
    }

    /// Returns a value with its default selected and its vertex unwrapped.
    fn plain(&self, h: Handle) -> Val {
        let v = self.ev.view().plain_default(self.val(h));
        match v.data {
            Of::Vertex(x) => match self.ev.node(x).base().data {
                Of::Struct | Of::List(_) | Of::Unset => v,
                _ => self.ev.node(x).base(),
            },
            _ => v,
        }
    }

    /// Returns the vertex of a struct or list, evaluated.
    fn composite(&mut self, h: Handle) -> Option<VId> {
        let Of::Vertex(x) = self.plain(h).data else {
            return None;
        };
        self.ev.finalize(x);
        Some(x)
    }

    /// Converts data to a value. Lists and structs become literals, so that their members take part
    /// in closedness and have an order.
    fn make(&mut self, data: Data) -> Val {
        let pos = self.ev.reg.src;
        match data {
            Data::Null => Val::new(Of::Null, pos),
            Data::Bool(value) => self.ev.new_bool(value),
            Data::Number(number) | Data::Literal(number, _) => self.ev.new_number(number, pos),
            Data::String(text) => self.ev.new_string(&text),
            Data::Bytes(bytes) => self.ev.new_bytes(bytes),
            Data::Value(h) => self.val(h),
            Data::Tagged(_, inner) => self.make(*inner),
            composite => {
                let x = self.expression(composite);
                Val::of(self.ev.new_operand([Conjunct::new(x, EnvId::NONE)]))
            }
        }
    }

    /// Converts data to an expression of the program.
    fn expression(&mut self, data: Data) -> XId {
        let expr = match data {
            Data::List(items) => {
                self.ev.meter().charge(items.len() * size_of::<Elem>());
                let items: Vec<Elem> = items
                    .into_iter()
                    .map(|item| Elem::Expr(deeper(|| self.expression(item))))
                    .collect();
                let elems = &mut self.ev.program.elems;
                let run = program::Run {
                    start: elems.len() as u32,
                    len: items.len() as u32,
                };
                elems.extend(items);
                Expr::List(run)
            }
            Data::Struct(fields) => {
                let mut decls = Vec::with_capacity(fields.len());
                for (name, value) in fields {
                    let value = deeper(|| self.expression(value));
                    let label = self.ev.string_label(&name);
                    let decl = Decl::Field {
                        label,
                        arc: ArcType::Member,
                        value,
                    };
                    decls.push(self.ev.program.add_decl(decl, Pos::NONE, None));
                }
                // Its fields are printed at the position of the call.
                let lit = StructLit::of_fields(program::Run::default(), self.ev.reg.src);
                Expr::Struct(self.ev.program.add_struct(&decls, lit))
            }
            scalar => Expr::Val(self.make(scalar)),
        };
        self.ev.program.add_made(expr, Pos::NONE)
    }

    fn unified(&mut self, a: Val, b: Val) -> VId {
        self.ev.unify_values(a, b).unwrap_or_default()
    }

    fn valid(&mut self, v: VId, check: Check) -> ErrId {
        let concrete = check == Check::Whole;
        let config = Config {
            concrete,
            required: check != Check::Partial,
            no_cycles: true,
            incomplete: concrete,
            all: true,
        };
        self.ev.validate(v, config)
    }
}

impl Host for EvaluatorHost<'_> {
    fn has_room(&mut self, bytes: usize) -> bool {
        self.ev.meter().would_fit(bytes)
    }

    fn exceed_limit(&mut self, problem: &str) -> Failure {
        self.ev.meter().stop(problem);
        Failure::Fatal(problem.to_owned())
    }

    fn kind(&mut self, value: Handle) -> Kind {
        self.ev.kind(self.val(value))
    }

    fn scalar(&mut self, value: Handle) -> Option<Scalar> {
        // An element that a slice copied may not have been looked at yet.
        if let Of::Vertex(x) = self.val(value).data {
            let x = self.ev.deref(x);
            if self.ev.node(x).base().is_unset() {
                self.ev.finalize(x);
            }
        }
        let v = self.plain(value);
        Some(match v.data {
            Of::Null => Scalar::Null,
            Of::Bool(b) => Scalar::Bool(b),
            Of::Int(_) | Of::Num(_) => Scalar::Number(self.ev.number(v)?),
            Of::Str(_) => Scalar::String(self.ev.str(v)?.to_owned()),
            Of::Bytes(_) => Scalar::Bytes(self.ev.bytes_of(v)?.to_vec()),
            _ => return None,
        })
    }

    fn error(&mut self, value: Handle) -> Option<ErrorHandle> {
        match self.ev.view().unwrap(self.val(value)).data {
            Of::Err(e) => Some(error_handle(e)),
            _ => None,
        }
    }

    fn fault(&mut self, text: String, at: Place, incomplete: bool) -> ErrorHandle {
        let code = code_of(incomplete);
        let args = vec![Arg::Text(text.into())];
        error_handle(self.fault_of(code, "{}", args, &[at]))
    }

    fn placed_fault(&mut self, text: String, at: Option<Handle>, incomplete: bool) -> ErrorHandle {
        let args = vec![Arg::Text(text.into())];
        let at = at.map(Place::Parts);
        let fault = self.fault_of(code_of(incomplete), "{}", args, at.as_slice());
        self.ev.set_error_path(fault);
        error_handle(fault)
    }

    fn is_incomplete(&mut self, error: ErrorHandle) -> bool {
        self.ev.errors.incomplete(ErrId(error.0 as u32))
    }

    fn elements(&mut self, value: Handle) -> Result<Option<Elements>, ErrorHandle> {
        let Some(x) = self.composite(value) else {
            return Ok(None);
        };
        let Of::List(open) = self.ev.node(x).base().data else {
            return match self.ev.node(x).base().data {
                Of::Err(e) => Err(error_handle(e)),
                _ => Ok(None),
            };
        };
        let items: Vec<VId> = self.ev.elements(x).collect();
        let items = items
            .into_iter()
            .map(|a| self.handle(Val::bare(Of::Vertex(a))))
            .collect();
        Ok(Some(Elements { items, open }))
    }

    fn shape(&mut self, value: Handle) -> Option<StructShape> {
        let x = self.composite(value)?;
        let node = self.ev.node(x);
        let mut shape = StructShape {
            fields: 0,
            constraints: 0,
            open: !node.is_closed_struct() || !node.patterns().is_empty(),
        };

        let arcs = node.arcs().iter().map(|it| self.ev.node(*it));
        for field in arcs.filter(|it| it.label().is_string()) {
            match field.arc() {
                ArcType::Member => shape.fields += 1,
                _ => shape.constraints += 1,
            }
        }
        (node.base().data == Of::Struct).then_some(shape)
    }

    fn fields(&mut self, value: Handle) -> Option<Vec<(String, Handle)>> {
        let x = self.composite(value)?;
        if self.ev.node(x).base().data != Of::Struct {
            return None;
        }
        let mut out = Vec::new();
        for a in self.ev.printed_arcs(x) {
            let arc = self.ev.node(a);
            if arc.label().is_string() && arc.arc() == ArcType::Member {
                let name = self.ev.names.get(arc.label().name()).to_owned();
                out.push((name, self.handle(Val::bare(Of::Vertex(a)))));
            }
        }
        Some(out)
    }

    fn text(&mut self, value: Handle) -> String {
        self.ev.compact(self.val(value))
    }

    fn equal(&mut self, a: Handle, b: Handle) -> Equality {
        let (a, b) = (self.val(a), self.val(b));
        for v in [a, b].into_iter().filter_map(Val::vertex) {
            self.ev.finalize(v);
        }
        if !self.ev.equal_data(a, b) {
            return Equality::Different;
        }
        match self.ev.view().plain_default(b).data {
            Of::Vertex(x) if self.can_grow(x) => Equality::SoFar,
            Of::Vertex(_) => Equality::Final,
            _ if self.ev.view().is_concrete(b) => Equality::Final,
            _ => Equality::SoFar,
        }
    }

    fn data(&mut self, value: Handle, purpose: Purpose) -> Result<Data, Failure> {
        let style = DataStyle {
            literals: purpose == Purpose::Yaml,
        };
        let data = to_data(self.ev, self.val(value), style);
        if let Err(DataError::NotData(e)) = &data
            && e.is_over_limit()
        {
            self.ev.meter().stop(&e.text);
        }

        match data {
            Ok(data) => Ok(data),
            Err(_) if purpose == Purpose::Template => {
                let mut faults = Vec::new();
                self.add_errors_for_open_parts(self.val(value), &mut faults);
                Err(Failure::Errors(faults))
            }
            Err(DataError::Error(e)) => Err(Failure::Error(error_handle(e))),
            Err(DataError::NotData(e)) => {
                let pos = self.ev.view().pos_of(e.value);
                Err(self.not_data(e.incomplete, e.text, pos))
            }
        }
    }

    fn syntax(&mut self, value: Handle) -> String {
        self.shown(self.val(value))
    }

    fn accepts(&mut self, schema: Handle, data: &Data) -> bool {
        let value = self.make(data.clone());
        let v = self.unified(self.val(schema), value);
        !self.valid(v, Check::Partial).is_some() && !self.ev.node(v).is_error()
    }

    fn matches(&mut self, schema: Handle, value: Handle) -> bool {
        let v = self.unified(self.val(schema), self.val(value));
        !self.valid(v, Check::Final).is_some()
    }

    fn decode(&mut self, format: Format, file: &str, text: &str) -> Result<Vec<Handle>, Failure> {
        let trees = documents::read(self.ev, format, file, text).map_err(|e| {
            if e.pos.is_valid() {
                Failure::Error(self.fault_at(Code::Eval, e.text, &[e.pos]))
            } else {
                Failure::Fatal(e.text)
            }
        })?;
        let mut out = Vec::with_capacity(trees.len());
        for tree in trees {
            let (x, faults) = self.ev.loader().lower_document(tree);
            if !faults.is_empty() {
                return Err(Failure::Errors(
                    faults.into_iter().map(|m| self.error_of(m)).collect(),
                ));
            }
            let v = self
                .ev
                .new_beside(self.ev.reg.vertex, [Conjunct::new(x, EnvId::NONE)]);
            self.ev.finalize(v);
            out.push(self.handle(Val::bare(Of::Vertex(v))));
        }
        Ok(out)
    }

    fn settle(&mut self, value: Handle) {
        if let Of::Vertex(v) = self.plain(value).data {
            self.ev.finalize(v);
        }
    }

    fn validate(&mut self, value: Handle) -> Result<(), Failure> {
        let Of::Vertex(v) = self.val(value).data else {
            return Ok(());
        };
        let e = self.valid(v, Check::Whole);
        if e.is_some() {
            Err(Failure::Error(error_handle(e)))
        } else {
            Ok(())
        }
    }

    fn validate_value(
        &mut self,
        schema: Handle,
        value: Handle,
        check: Check,
    ) -> Result<(), Failure> {
        let v = self.unified(self.val(value), self.val(schema));
        let e = self.valid(v, check);
        if e.is_some() {
            let is_final = check == Check::Whole && self.ev.error_code(e) == Code::Incomplete;
            let e = if is_final {
                self.ev.errors.made_fatal(e)
            } else {
                e
            };
            Err(Failure::Error(error_handle(e)))
        } else {
            Ok(())
        }
    }

    fn less(&mut self, comparator: Handle, x: Handle, y: Handle) -> Option<Result<bool, Failure>> {
        let less = self
            .ev
            .compare_by(self.val(comparator).vertex()?, self.val(x), self.val(y));
        // A field that is missing in an element can't be added later.
        Some(less.map_err(|e| {
            Failure::Error(error_handle(if self.ev.is_unknown(e) {
                e
            } else {
                self.ev.errors.made_fatal(e)
            }))
        }))
    }

    fn openapi(&mut self, schema: Handle, request: Request) -> Result<Data, Failure> {
        let schema = self.val(schema);
        let schema = schema
            .vertex()
            .unwrap_or_else(|| self.ev.new_operand([Conjunct::of_value(schema)]));
        self.ev.finalize(schema);
        openapi::document(self.ev, schema, request).map_err(|e| Failure::Error(error_handle(e)))
    }

    fn field(&mut self, value: Handle, name: &str) -> Option<Handle> {
        let x = self.composite(value)?;
        let label = self.ev.string_label(name);
        let arc = self.ev.node(x).field(label)?;
        if self.ev.node(arc).arc() != ArcType::Member {
            return None;
        }
        Some(self.handle(Val::bare(Of::Vertex(arc))))
    }
}

impl EvaluatorHost<'_> {
    /// Returns true if unification could still add data anywhere in a value.
    fn can_grow(&mut self, value: VId) -> bool {
        let mut parts = vec![value];
        while let Some(part) = parts.pop() {
            let is_absent = part != value && self.ev.node(part).arc() != ArcType::Member;
            if is_absent {
                self.ev.finalize(part);
            }

            let node = self.ev.node(self.ev.deref(part));
            let has_room = match node.base().data {
                // A field such as `name?: _|_` can never be set.
                Of::Err(_) => continue,
                Of::Struct => !node.is_closed_struct(),
                Of::List(is_open) => is_open,
                _ => !self.ev.view().is_concrete(node.base()),
            };
            if has_room || is_absent {
                return true;
            }

            let fields = node.arcs().iter().rev();
            parts.extend(fields.filter(|it| self.ev.node(**it).label().is_regular()));
        }
        false
    }
}
