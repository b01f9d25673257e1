//! Calls functions. A call that leaves out the first argument of a test gives a validator.

use smallvec::SmallVec;

use crate::eval::Evaluator;
use crate::eval::library::{Body, Call, Func, R};
use crate::eval::model::error::{Arg, ErrId, args};
use crate::eval::model::key::Key;
use crate::eval::model::kind::{Code, Kind};
use crate::eval::model::program::{Expr, Run, XId};
use crate::eval::model::value::{Data, FuncId, Val, Validator};
use crate::eval::model::vertex::{Conjunct, EnvId, Item, VId};
use crate::eval::solve::predeclared::Form;
use crate::eval::solve::unknown;
use crate::eval::solve::unknown::Reads;
use crate::syntax::source::Pos;

/// Returns the name of a function with the import path of its package.
pub fn qualified(f: Func) -> String {
    match f.package {
        "" => f.name.to_owned(),
        package => format!("{package}.{}", f.name),
    }
}

/// Returns true if a function with this many arguments is a validator.
pub(super) fn is_validator(f: Func, given: usize) -> bool {
    // The value to check is the argument that is left out, unless a default fills that gap.
    let left_out = f.params.get(given..).unwrap_or_default();
    let is_test = f.result.within(Kind::BOOL) && (f.package, f.name) != ("", "error");
    is_test && matches!(left_out, [only] if only.default.is_empty())
}

impl Call<'_> {
    /// Returns the expression of an argument, or 0. The value that a validator checks is not
    /// counted.
    pub fn expr(&self, i: usize) -> XId {
        let Expr::Call(_, written) = self.ctx.program.expr(self.call) else {
            return XId::NONE;
        };
        let index = i.checked_sub(usize::from(self.is_validator));
        index
            .and_then(|index| self.ctx.program.arg_list(written).get(index).copied())
            .unwrap_or_default()
    }

    /// Returns the position of the call.
    pub fn pos(&self) -> Pos {
        self.ctx.program.pos(self.call)
    }

    /// Returns an error as the result of the function.
    pub fn fail(&mut self, template: &'static str, args: Vec<Arg>) -> R<Val> {
        Ok(self.ctx.err_val(Code::Eval, template, args))
    }

    /// Returns an incomplete error as the result of the function.
    pub(crate) fn not_yet(&mut self, template: &'static str, args: Vec<Arg>) -> R<Val> {
        Ok(self.ctx.err_val(Code::Incomplete, template, args))
    }

    /// Returns an error with this text as the result of the function.
    pub(crate) fn fail_text(&mut self, text: &str) -> R<Val> {
        self.fail("{}", args![text])
    }
}

impl Evaluator {
    /// Returns a function by its ID.
    pub fn func(&self, f: FuncId) -> Func {
        self.functions.get(f)
    }

    /// Unifies two values, as the validators that take a schema do.
    pub fn unify_values(&mut self, a: Val, b: Val) -> R<VId> {
        let v = self.unify_conjuncts([a, b].map(Conjunct::of_value));
        self.finalize(v);
        Ok(v)
    }

    /// Returns a vertex for two values at the current path. A part of a definition stays closed.
    pub(super) fn unify_conjuncts(&mut self, sides: [Conjunct; 2]) -> VId {
        let v = self.new_beside(self.reg.vertex, []);
        for mut side in sides {
            if let Item::Val(value) = side.item
                && let Some(source) = value.vertex()
                && !side.info.is_data
                && self.node(source).is_in_definition()
            {
                side.info = self.sealed(v, side.info, self.vertices[source].key);
            }
            self.vertices[v].conjuncts.push(side);
        }
        v
    }

    /// Runs a call that is a conjunct of a vertex. Returns what is still to be unified.
    pub(super) fn run_call(
        &mut self,
        v: VId,
        conjunct: Conjunct,
        function: XId,
        written: Run,
    ) -> Result<Val, ErrId> {
        let x = self.program.conjunct_expr(&conjunct);
        let id = self.callee(function, conjunct.env)?;
        if let ([argument], Some(form)) = (self.program.arg_list(written), Form::of(self.func(id)))
        {
            self.take_form(v, conjunct.part(*argument), id, form)?;
            return Ok(Val::UNSET);
        }

        if let Some(known) = self.caches.calls.get(&(x, conjunct.env)) {
            return Ok(*known);
        }
        let trials_read = self.stack.trials_read;
        let result = self.call_function(x, id, written, conjunct.env)?;
        if trials_read == self.stack.trials_read && !self.reg.wait.is_some() {
            self.caches.calls.insert((x, conjunct.env), result);
        }
        Ok(result)
    }

    /// Evaluates a call that is an operand.
    pub(super) fn call(
        &mut self,
        x: XId,
        function: XId,
        written: Run,
        env: EnvId,
    ) -> Result<Val, ErrId> {
        let id = self.callee(function, env)?;
        self.call_function(x, id, written, env)
    }

    /// Returns the function that stands before the parentheses of a call.
    fn callee(&mut self, x: XId, env: EnvId) -> Result<FuncId, ErrId> {
        let found = match self.evaluate(x, env) {
            // A name that is not found gets the message below, as in `strings.Nothing()`.
            Err(error) if self.is_missing(error) => Val::error(error),
            found => found?,
        };
        self.function_in(found)
            .ok_or_else(|| self.no_function(x, found))
    }

    /// Returns the error for a call of something else. A `_` may still become a function, and a
    /// validator with arguments never does.
    fn no_function(&mut self, x: XId, found: Val) -> ErrId {
        let kind = self.kind(found);
        let is_open = kind.meets(Kind::FUNC) && !matches!(found.data, Data::Validator(_));
        let (code, template) = if is_open {
            (
                Code::Incomplete,
                "cannot call non-concrete value {} (type {})",
            )
        } else {
            (Code::Eval, "cannot call non-function {} (type {})")
        };
        self.errf_at(code, self.reg.src, template, args![x, kind])
    }

    /// A field such as `check: time.Time` holds a validator, which can still be called.
    fn function_in(&self, value: Val) -> Option<FuncId> {
        match value.data {
            Data::Func(id) => Some(id),
            Data::Validator(id) if !self.values[id].call.is_some() => Some(self.values[id].func),
            _ => None,
        }
    }

    fn call_function(
        &mut self,
        x: XId,
        id: FuncId,
        written: Run,
        env: EnvId,
    ) -> Result<Val, ErrId> {
        let func = self.func(id);
        let mut written: SmallVec<XId, 4> = self.program.arg_list(written).into();
        if is_validator(func, written.len()) {
            let args = self.arguments(id, &written, 1, env)?;
            return Ok(self.values.new_validator(
                Validator {
                    func: id,
                    call: x,
                    args,
                },
                self.reg.src,
            ));
        }

        let counts = args![id, written.len(), func.params.len()];
        let Some(missing) = func.params.get(written.len()..) else {
            return Err(self.errf(
                "too many arguments in call to {} (have {}, want {})",
                counts,
            ));
        };
        if missing.iter().any(|param| param.default.is_empty()) {
            return Err(self.errf(
                "not enough arguments in call to {} (have {}, want {})",
                counts,
            ));
        }
        written.extend(
            missing
                .iter()
                .map(|param| self.loader().snippet("", param.default)),
        );

        let args = if func.raw {
            Vec::new()
        } else {
            self.arguments(id, &written, 0, env)?
        };
        self.reg.env = env;
        let result = if func.non_concrete {
            self.invoke_once(id, x, args)
        } else {
            self.invoke(id, x, args, false)
        };
        match result {
            Err(error) if !func.raw => {
                Err(self.wrap(error, "error in call to {}", args![&*qualified(func)]))
            }
            result => result,
        }
    }

    /// Evaluates all arguments. `first` is the number of the parameter that the first belongs to.
    fn arguments(
        &mut self,
        id: FuncId,
        written: &[XId],
        first: usize,
        env: EnvId,
    ) -> Result<Vec<Val>, ErrId> {
        let mut values = Vec::with_capacity(written.len());
        let mut errors = Vec::new();
        for (index, x) in (first..).zip(written) {
            match self.argument(self.func(id), index, *x, env) {
                Ok(value) => values.push(value),
                Err(error) => errors.push(error),
            }
        }
        self.combine_many(&errors).into_result()?;

        for ((index, x), value) in (0..).zip(written).zip(&values).filter(|_| first == 0) {
            self.check_argument(id, index, *x, *value)?;
        }
        Ok(values)
    }

    fn argument(&mut self, func: Func, index: usize, x: XId, env: EnvId) -> Result<Val, ErrId> {
        if func.non_concrete && index > 0 {
            let schema = self.resolve(x, env)?;
            let wait = self.head(schema);
            self.reg.wait.add(wait);
            let value = self.vertices.base_of(Val::of(schema));
            return Ok(if value.is_atom() {
                value
            } else {
                Val::of(schema)
            });
        }

        match self.data_argument(func, index, x, env) {
            Err(error) if self.errors[error].close_check && !func.result.meets(Kind::COMPOSITE) => {
                self.open_argument(x, env).map_err(|_| error)
            }
            value => value,
        }
    }

    /// Evaluates an argument again, with all its fields allowed. `cue` checks closedness only in
    /// what has a path, and programs such as `json.Marshal(#Statement & {Sid: "a"})` rely on that.
    fn open_argument(&mut self, x: XId, env: EnvId) -> Result<Val, ErrId> {
        let v = self.add_operand(x, env);
        self.vertices[v].key = self.vertices[v].key.with(v.0);

        self.caches.open_arguments.push(v);
        let read = self.read_whole(v);
        self.caches.open_arguments.pop();
        read.and_then(|()| self.read(v))
    }

    fn data_argument(
        &mut self,
        func: Func,
        index: usize,
        x: XId,
        env: EnvId,
    ) -> Result<Val, ErrId> {
        let value = match self.evaluate(x, env) {
            // A literal that is computed from its own length starts empty, which is a promise.
            Err(_)
                if func.name == "len" && matches!(self.program.expr(x), Expr::ValueRef { .. }) =>
            {
                Val::of(self.resolve(x, env)?)
            }
            value => value?,
        };
        let Some(v) = value.vertex() else {
            return Ok(value);
        };
        let reads = unknown::reads(func, index);
        match reads {
            Reads::Shape(_) if func.package.is_empty() => self.read_labels(v)?,
            Reads::Shape(depth) => self.read_lists(v, depth)?,
            _ => match self.read_whole(v) {
                Err(error) if self.errors[error].child_error => {
                    let wrapped = self.wrap(error, "error in call to {}", args![&*qualified(func)]);
                    self.errors[wrapped].close_check = self.errors[error].close_check;
                    return Err(wrapped);
                }
                read => read?,
            },
        }

        // Only the field that is named knows that its value is printed as a copy.
        if matches!(reads, Reads::AsPrinted) && self.program.is_reference(x) {
            let named = self.resolve(x, env)?;
            if self.vertices[named].prints_as_copy {
                return Ok(Val::of(named));
            }
        }
        Ok(value)
    }

    /// Finishes an argument of which the function only arranges the elements.
    fn read_lists(&mut self, v: VId, depth: u64) -> Result<(), ErrId> {
        self.finalize(v);
        for element in self.read_fields(v)?.into_iter().filter(|_| depth > 0) {
            // The function says what is wrong with an element.
            if let Some(inner) = self.read(element).ok().and_then(Val::vertex) {
                self.read_lists(inner, depth - 1)?;
            }
        }
        Ok(())
    }

    pub(super) fn check_argument(
        &mut self,
        id: FuncId,
        index: usize,
        x: XId,
        value: Val,
    ) -> Result<(), ErrId> {
        let param = &self.func(id).params[index];
        let pos = Some(self.view().pos_of(value))
            .filter(|pos| pos.is_valid())
            .unwrap_or(self.program.pos(x));
        let kind = self.kind(value);
        if kind != Kind::BOTTOM && !kind.meets(param.kind) {
            let template = "cannot use {} (type {}) as {} in argument {} to {}";
            return Err(self.errf_at(
                Code::Eval,
                pos,
                template,
                args![value, kind, param.kind, index + 1, id],
            ));
        }
        if param.constraint.is_empty() || !value.is_atom() {
            return Ok(());
        }

        let text = self.loader().snippet("", param.constraint);
        let constraint = self.operand(text, EnvId::NONE);
        self.finish(constraint);
        if self.fits(Val::of(constraint), value)? {
            return Ok(());
        }
        let shown = self.compact(Val::of(constraint));
        Err(self.errf_at(
            Code::Eval,
            pos,
            "cannot use {} as {} in argument {} to {}",
            args![value, &*shown, index + 1, id],
        ))
    }

    /// Runs a function that takes a schema, unless that schema has led back to the same call.
    fn invoke_once(&mut self, id: FuncId, call: XId, args: Vec<Val>) -> Result<Val, ErrId> {
        let key = args.iter().fold(Key::NONE.with(call.0), |key, arg| {
            key.with(self.value_key(*arg))
        });
        if !self.stack.calls.insert(key) {
            return Err(self.structural_cycle(self.reg.vertex));
        }

        let result = self.invoke(id, call, args, false);
        self.stack.calls.remove(&key);
        result
    }

    /// Runs a function on evaluated arguments.
    pub(super) fn invoke(
        &mut self,
        id: FuncId,
        call: XId,
        args: Vec<Val>,
        is_validator: bool,
    ) -> Result<Val, ErrId> {
        let func = self.func(id);
        if self.expects_answers()
            && let Some(unknown) = self.unknown_values().unknown_arguments(func, &args)
        {
            return Err(unknown);
        }
        let size: usize = args
            .iter()
            .map(|arg| self.text_of(*arg).map_or(0, <[u8]>::len) / 8)
            .sum();
        self.count_looks(self.reg.vertex, size);
        self.meter().step(VId::NONE);

        let mut running = Call {
            ctx: self,
            args,
            call,
            is_validator,
            func,
        };
        let result = match func.body {
            Body::Direct(run) => run(&mut running),
            Body::Adapted(entry) => entry.run(&mut running),
        };
        self.over_limit().into_result()?;
        match result.unwrap_or(Val::CYCLE) {
            Val {
                data: Data::Err(error),
                ..
            } => Err(error),
            Val {
                data: Data::Unset,
                pos,
            } => Ok(Val::new(Data::Kind(Kind::TOP), pos)),
            value => Ok(value),
        }
    }
}
