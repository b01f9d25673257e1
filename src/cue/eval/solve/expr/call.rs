//! Calls functions, and applies them as validators.
//!
//! Ported to Rust from CUE (Apache-2.0), with changes. See `NOTICE`.

use super::Expressions;
use crate::eval::Evaluator;
use crate::eval::library::{Call, Func, R};
use crate::eval::model::error::{Arg, ErrId};
use crate::eval::model::kind::{Code, Kind};
use crate::eval::model::program::{Run, XId};
use crate::eval::model::state::{Cond, Flags, Mode};
use crate::eval::model::value::{Data, FuncId, Val, Validator, ValidatorId};
use crate::eval::model::vertex::{Conjunct, EnvId, Item};

impl Evaluator {
    /// Returns a function by its ID.
    pub fn func(&self, f: FuncId) -> &'static Func {
        self.functions.get(f)
    }

    /// Unifies two values, as the validators that take a schema do.
    pub fn unify_values(&mut self, a: Val, b: Val) -> R<crate::eval::model::vertex::VId> {
        let at = self.reg.vertex;
        let mut x = crate::eval::model::vertex::Vertex::new(
            crate::eval::model::vertex::VId::NONE,
            crate::eval::model::label::Label::NONE,
            crate::eval::model::kind::ArcType::Member,
        );
        if at.is_some() {
            x.parent = self.vertices[at].parent;
            x.label = self.vertices[at].label;
        }
        let v = self.new_vertex(x);
        self.scheduler().create_state(v);
        for src in [a, b] {
            let mut info = self.reg.info;
            info.from_def = false;
            if let Data::Vertex(w) = src.data {
                info = self.closedness().split_scope(v, info);
                let mut p = w;
                while p.is_some() {
                    if self.vertices[p].label.is_definition() {
                        info.top_def = true;
                        break;
                    }
                    p = self.vertices[p].parent;
                }
            }
            let c = Conjunct {
                item: Item::Val(src),
                env: EnvId::NONE,
                info,
            };
            self.vertices[v].conjuncts.push(c);
        }
        self.vertices
            .if_unfinished(v, |state| state.drop_parent_reqs = true);
        if at.is_some() && self.vertices.has_state(at) {
            let has_non_cyclic = self.vertices.state(at).has_non_cyclic;
            self.vertices
                .if_unfinished(v, |state| state.has_non_cyclic = has_non_cyclic);
        }
        self.unifier().finalize_inner(v)?;
        Ok(v)
    }
}

impl Expressions<'_> {
    pub(super) fn eval_call(&mut self, x: XId, fun: XId, args: Run, flags: Flags) -> R<Val> {
        let f = self.eval_value(fun, Flags::SCALAR)?;
        match f.data {
            Data::Func(id) => self.call_func(x, id, args, flags),
            Data::Validator(v) => {
                let (func, called) = {
                    let v = self.ev.validator(v);
                    (v.func, v.call.is_some())
                };
                if called {
                    let e = self.ev.errf(
                        "cannot call previously called validator {}",
                        vec![Arg::Expr(fun)],
                    );
                    self.ev.reporter().add_error(e);
                    return Ok(Val::UNSET);
                }
                if self.is_validator(func, args.len as usize) {
                    let pos = self.ev.program.pos(x);
                    return Ok(self.ev.values.new_validator(
                        Validator {
                            func,
                            call: x,
                            args: Vec::new(),
                        },
                        pos,
                    ));
                }
                self.call_func(x, func, args, flags)
            }
            Data::Err(e) if self.ev.is_unknown(e) => Ok(f),
            _ => {
                let kind = self.ev.kind(f);
                let args = vec![Arg::Expr(fun), Arg::Kind(kind)];
                if !self.ev.vertices.is_concrete(f) && kind.meets(Kind::FUNC) {
                    let pos = self.ev.program.pos(fun);
                    self.ev.add_errf(
                        Code::Incomplete,
                        pos,
                        "cannot call non-concrete value {} (type {})",
                        args,
                    );
                } else {
                    let e = self.ev.errf("cannot call non-function {} (type {})", args);
                    self.ev.reporter().add_error(e);
                }
                Ok(Val::UNSET)
            }
        }
    }

    fn is_validator(&self, f: FuncId, args: usize) -> bool {
        let f = self.ev.func(f);
        f.params.get(args).is_some_and(|p| p.default.is_empty())
            && args + 1 == f.params.len()
            && f.result.within(Kind::BOOL)
    }

    fn call_func(&mut self, x: XId, id: FuncId, args: Run, flags: Flags) -> R<Val> {
        let f = self.ev.func(id);
        if f.raw {
            if !self.check_count(x, f, args.len as usize) {
                return Ok(Val::UNSET);
            }
            return (f.call)(&mut Call {
                ctx: self.ev,
                args: Vec::new(),
                call: x,
                is_validator: false,
                func: f,
            });
        }
        let saved = (self.ev.reg.info.from_def, self.ev.reg.info.from_embed);
        self.ev.reg.info.from_def = false;
        self.ev.reg.info.from_embed = false;
        let values = self.call_args(f, args, flags)?;
        let r = match values {
            None => Ok(Val::UNSET),
            Some(args) if self.is_validator(id, args.len()) => {
                let pos = self.ev.program.pos(x);
                Ok(self.ev.values.new_validator(
                    Validator {
                        func: id,
                        call: x,
                        args,
                    },
                    pos,
                ))
            }
            Some(args) => self.call_with(x, f, args),
        };
        (self.ev.reg.info.from_def, self.ev.reg.info.from_embed) = saved;
        r
    }

    /// Evaluates the arguments of a call. Returns `None` after an error.
    fn call_args(&mut self, f: &'static Func, args: Run, flags: Flags) -> R<Option<Vec<Val>>> {
        let mut values = Vec::new();
        for i in args.range() {
            let a = self.ev.program.args[i];
            let saved = self.ev.reporter().take_err();
            let val = if f.non_concrete {
                self.eval(a, flags)?
            } else {
                let cond = flags
                    .cond
                    .or(Cond::FIELD_SET)
                    .or(Cond::SCALAR)
                    .or(Cond::DISJUNCTION);
                match self.eval_value(a, Flags { cond, ..flags })? {
                    val if f.package.is_empty() => val,
                    val => self.unified_argument(val)?,
                }
            };
            let val = self.ev.unknown_values().unknown_for_cycle(a, val, flags)?;
            match val.data {
                Data::Unset => {}
                Data::Err(e) => self.ev.reporter().add_error(e),
                _ => values.push(val),
            }
            let second = self.ev.reg.errs;
            self.ev.reg.errs = self.ev.reporter().combine(saved, second);
        }
        Ok((!self.ev.has_err() && values.len() == args.len as usize).then_some(values))
    }

    /// Unifies the result of `and`, which is only a list of conjuncts. A function of a package
    /// takes their value. The predeclared functions do not, as in the reference.
    fn unified_argument(&mut self, val: Val) -> R<Val> {
        let Data::Conj(id) = val.data else {
            return Ok(val);
        };
        let is_element = |part: &Val| matches!(part.data, Data::Vertex(_));
        if !self.ev.values[id].iter().all(is_element) {
            return Ok(val);
        }
        let (item, env, info) = (Item::Val(val), EnvId::NONE, self.ev.reg.info);
        let unified = self
            .ev
            .inserter()
            .inline_vertex([Conjunct { item, env, info }]);
        self.ev.unifier().finalize_inner(unified)?;
        let unified = self
            .ev
            .unknown_values()
            .or_unknown(Val::bare(Data::Vertex(unified)));
        let (val, _) = self.default_of(unified)?;
        Ok(self.ev.view().unwrap(val))
    }

    fn call_with(&mut self, x: XId, f: &'static Func, args: Vec<Val>) -> R<Val> {
        let result = self.run_func(x, f, args, false)?;
        match result.data {
            Data::Err(e) => {
                let pos = self.ev.program.pos(x);
                let name = Arg::Text(qualified(f).into());
                let m = self.ev.message_at(pos, "error in call to {}", vec![name]);
                Ok(Val::bare(Data::Err(self.ev.reporter().wrap_error(e, m))))
            }
            _ => Ok(result),
        }
    }

    fn check_count(&mut self, x: XId, f: &'static Func, count: usize) -> bool {
        let want = f.params.len();
        let template = if count > want {
            "too many arguments in call to {} (have {}, want {})"
        } else if f.params.get(count).is_some_and(|p| p.default.is_empty()) {
            "not enough arguments in call to {} (have {}, want {})"
        } else {
            return true;
        };
        let pos = self.ev.program.pos(x);
        let id = self.ev.functions.id(f);
        let args = vec![Arg::Func(id), Arg::Int(count as i64), Arg::Int(want as i64)];
        self.ev.add_errf(Code::Eval, pos, template, args);
        false
    }

    /// Checks the arguments and runs a function. If an argument holds an unknown, that is the
    /// result, whatever the function returned.
    fn run_func(&mut self, x: XId, f: &'static Func, args: Vec<Val>, is_validator: bool) -> R<Val> {
        if !self.ev.expects_answers() {
            return self.check_and_call(x, f, args, is_validator);
        }
        // The function goes first, so that it evaluates its arguments in the usual order.
        let errors_before = self.ev.reg.errs;
        let result = self.check_and_call(x, f, args.clone(), is_validator)?;
        let Some(unknown) = self.ev.unknown_values().unknown_arguments(f, &args)? else {
            return Ok(result);
        };
        // No answer can fix the call, so a default may replace it as in plain CUE.
        let has_failed = result.err().is_some() || self.ev.reg.errs != errors_before;
        if has_failed && !self.ev.view().waits_for_input(unknown) {
            return Ok(result);
        }
        self.ev.reg.errs = errors_before;
        Ok(Val::bare(Data::Err(unknown)))
    }

    fn check_and_call(
        &mut self,
        x: XId,
        f: &'static Func,
        mut args: Vec<Val>,
        is_validator: bool,
    ) -> R<Val> {
        if !self.check_count(x, f, args.len()) {
            return Ok(Val::UNSET);
        }
        for p in &f.params[args.len()..] {
            let x = self.ev.loader().snippet("", p.default);
            let v = self.eval_snippet(x)?;
            args.push(v);
        }
        for (i, arg) in args.iter_mut().enumerate() {
            let plain = match arg.data {
                Data::Vertex(v) => self.ev.value(v),
                _ => *arg,
            };
            if plain.err().is_some() {
                return Ok(plain);
            }
            let (p, k) = (&f.params[i], self.ev.kind(*arg));
            if !p.kind.meets(k) {
                let pos = self.ev.vertices.pos_of(*arg);
                let id = self.ev.functions.id(f);
                let list = vec![
                    Arg::Val(*arg),
                    Arg::Kind(k),
                    Arg::Kind(p.kind),
                    Arg::Int(i as i64 + 1),
                    Arg::Func(id),
                ];
                self.ev.add_errf(
                    Code::Eval,
                    pos,
                    "cannot use {} (type {}) as {} in argument {} to {}",
                    list,
                );
                return Ok(Val::UNSET);
            }
            if !p.constraint.is_empty() {
                match self.constrain(f, i, *arg)? {
                    Some(v) => *arg = v,
                    None => return Ok(Val::UNSET),
                }
            }
        }
        let saved = (self.ev.reg.is_validator, self.ev.reg.info);
        self.ev.reg.is_validator = is_validator;
        self.ev.reg.info.from_embed = false;
        self.ev.reg.info.from_def = false;
        let r = (f.call)(&mut Call {
            ctx: self.ev,
            args,
            call: x,
            is_validator,
            func: f,
        });
        (self.ev.reg.is_validator, self.ev.reg.info) = saved;
        r
    }

    fn constrain(&mut self, f: &'static Func, i: usize, arg: Val) -> R<Option<Val>> {
        let constraint = f.params[i].constraint;
        let x = self.ev.loader().snippet("", constraint);
        let (env, info) = (EnvId::NONE, self.ev.reg.info);
        let items = [Item::Expr(x), Item::Val(arg)];
        let n = self
            .ev
            .inserter()
            .inline_vertex(items.map(|item| Conjunct { item, env, info }));
        self.ev.unifier().finalize_inner(n)?;
        if !self.ev.vertices.is_err(n) {
            return Ok(Some(Val::bare(Data::Vertex(n))));
        }
        let pos = self.ev.vertices.pos_of(arg);
        let id = self.ev.functions.id(f);
        let list = vec![
            Arg::Val(arg),
            Arg::Text(constraint.into()),
            Arg::Int(i as i64 + 1),
            Arg::Func(id),
        ];
        self.ev.add_errf(
            Code::Eval,
            pos,
            "cannot use {} as {} in argument {} to {}",
            list,
        );
        Ok(None)
    }

    /// Evaluates an expression that the library defines.
    fn eval_snippet(&mut self, x: XId) -> R<Val> {
        let saved = self.ev.reg;
        self.ev.reg.env = EnvId::NONE;
        self.ev.reg.errs = ErrId::NONE;
        let v = self.eval_value(x, Flags::new(Cond::ALL, Mode::Finalize));
        self.ev.reg = saved;
        v
    }

    pub(crate) fn validate_validator(&mut self, check: Val, val: Val) -> R<ErrId> {
        let Data::Validator(id) = check.data else {
            return Ok(ErrId::NONE);
        };
        let v = self.ev.validator(id).clone();
        let f = self.ev.func(v.func);
        let mut args = vec![val];
        args.extend(v.args.iter().copied());
        let r = self.run_func(v.call, f, args, true)?;
        let cause = match r.data {
            // The errors that the function recorded are kept.
            Data::Bool(true) | Data::Unset => return Ok(ErrId::NONE),
            Data::Err(e) if self.ev.is_unknown(e) => {
                let Data::Vertex(v) = val.data else {
                    return Ok(e);
                };
                self.ev.unknown_values().note_waiting_check(v, e);
                return Ok(ErrId::NONE);
            }
            Data::Err(e) => e,
            _ => ErrId::NONE,
        };
        let plain = self.ev.view().unwrap(val);
        if let Some(e) = plain.err() {
            return Ok(e);
        }
        Ok(self.unsatisfied(val, check.pos, id, cause))
    }

    fn unsatisfied(
        &mut self,
        val: Val,
        pos: crate::syntax::source::Pos,
        id: ValidatorId,
        cause: ErrId,
    ) -> ErrId {
        let v = self.ev.validator(id).clone();
        let f = self.ev.func(v.func);
        let mut name = qualified(f);
        if !f.non_concrete && !v.args.is_empty() {
            let list: Vec<String> = v.args.iter().map(|a| self.ev.compact(*a)).collect();
            name = format!("{name}({})", list.join(", "));
        }
        let m = self.ev.message_at(
            pos,
            "invalid value {} (does not satisfy {})",
            vec![Arg::Val(val), Arg::Text(name.into())],
        );
        let mut more = Vec::new();
        let own = self.ev.vertices.pos_of(val);
        more.push(own);
        more.extend(v.args.iter().map(|a| self.ev.vertices.pos_of(*a)));
        self.ev.errors[m].more.extend(more);
        if cause.is_some() {
            return self.ev.reporter().wrap_error(cause, m);
        }
        self.ev.reporter().error_of(Code::Eval, m)
    }
}

impl Call<'_> {
    /// Returns the expression of an argument, or 0. The value that a validator checks is not
    /// counted.
    pub fn expr(&self, i: usize) -> XId {
        let i = if self.is_validator {
            i.wrapping_sub(1)
        } else {
            i
        };
        match self.ctx.program.expr(self.call) {
            crate::eval::model::program::Expr::Call(_, args) => self
                .ctx
                .program
                .arg_list(args)
                .get(i)
                .copied()
                .unwrap_or_default(),
            _ => XId::NONE,
        }
    }

    /// Returns the position of the call.
    pub fn pos(&self) -> crate::syntax::source::Pos {
        self.ctx.program.pos(self.call)
    }

    /// Returns an error as the result of the function.
    pub fn fail(&mut self, template: &'static str, args: Vec<Arg>) -> R<Val> {
        Ok(self.ctx.err_val(Code::Eval, template, args))
    }

    /// Returns an incomplete error as the result of the function.
    pub fn not_yet(&mut self, template: &'static str, args: Vec<Arg>) -> R<Val> {
        Ok(self.ctx.err_val(Code::Incomplete, template, args))
    }

    /// Returns an error with this text as the result of the function.
    pub fn fail_text(&mut self, text: &str) -> R<Val> {
        self.fail("{}", vec![Arg::Text(text.into())])
    }
}

/// Returns the name of a function with the import path of its package.
pub fn qualified(f: &Func) -> String {
    if f.package.is_empty() {
        f.name.to_owned()
    } else {
        format!("{}.{}", f.package, f.name)
    }
}
