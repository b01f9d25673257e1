#!/usr/bin/env bash
# Runs OpenTofu or Terraform and pravo on the folder beside this script, compares them, and cleans up.
# Usage: trial.sh [tofu|terraform]. docs/start/aws-trial.md explains it.
set -euo pipefail

peer=${1:-tofu}
for program in "$peer" pravo git; do
  command -v "$program" > /dev/null || { echo "Error: $program is not on the path" >&2; exit 1; }
done

# The caller's settings could select another state, or change a plan. Those that find providers stay.
for name in $(compgen -e); do
  case $name in
    TF_CLI_CONFIG_FILE | TF_TOKEN_* | PRAVO_OFFLINE) ;;
    TF_* | PRAVO_* | GIT_*) unset "$name" ;;
  esac
done

example=$(cd "$(dirname "$0")" && pwd)
work=$(mktemp -d)
name=pravo-trial-$RANDOM-$RANDOM-$RANDOM
export TF_PLUGIN_CACHE_DIR=$work/plugins PRAVO_CACHE_DIR=$work/cache
export TF_CLI_ARGS_{init,plan,apply,destroy}=-no-color
export GIT_CONFIG_GLOBAL=/dev/null GIT_CONFIG_NOSYSTEM=1
TIMEFORMAT='That took %1R seconds.'

# All output passes through a tee that outlives signals and a closed pipe. So printing can't end the cleanup.
mkfifo "$work/output"
(trap '' HUP INT PIPE QUIT TERM && exec tee "$work/log" < "$work/output" 2> /dev/null) &
relay=$!
exec > "$work/output" 2>&1

passed_steps=
current_step=
region=unknown
has_migrated=false
running_jobs=

git() {
  command git -c user.name=trial -c user.email=trial@example.com "$@"
}

# Notes the running step as passed, and begins the next one, if any.
step() {
  [ -z "$current_step" ] || passed_steps+="passed: $current_step ($((SECONDS - step_start)) s)"$'\n'
  current_step=${1:-}
  step_start=$SECONDS
  [ -z "$current_step" ] || printf '\n=== %s\n' "$current_step"
}

set_port() {
  printf 'name = "%s"\nport = %s\n' "$name" "$1" > terraform.tfvars
  git add .
  git commit -qm "Use port $1"
}

# Destroys what the states know. pravo goes first, since it may know an object that it has not published.
destroy_objects() {
  local code=0
  cd "$work/main" || return 1
  if "$has_migrated"; then pravo destroy -auto-approve -summary || code=1; fi

  # Nothing else runs any more, so a lock can only be that of an interrupted command.
  "$peer" destroy -auto-approve -lock=false || code=1
  return "$code"
}

# Asks AWS itself, since an empty state proves nothing. The bucket goes only if nothing else is left.
destroy_bucket() {
  cd "$work/support" || return 1

  # A listing may lag behind a delete.
  for pause in 0 5; do
    sleep "$pause"
    "$peer" apply -refresh-only -auto-approve > /dev/null || return 1
    "$peer" output -raw left > "$work/left" || return 1
    [ -s "$work/left" ] || break
  done
  [ ! -s "$work/left" ] || return 1
  "$peer" destroy -auto-approve > /dev/null
}

# Starts a command in a process group of its own. A second Ctrl-C would kill an apply, and lose its objects.
start() {
  set -m
  "$@" < /dev/null &
  set +m
  running_jobs+=" $!"
}

# Waits for the commands that were started, and fails if one of them has.
wait_for_jobs() {
  local job code=0
  for job in $running_jobs; do wait "$job" || code=$?; done
  running_jobs=
  return "$code"
}

undisturbed() {
  start "$@"
  wait_for_jobs
}

report() {
  printf '\n=== The report, which you can paste into an issue\n'
  {
    echo "$(pravo version | head -n 1), $("$peer" version | head -n 1), $(uname -sm), region $region"
    printf %s "$passed_steps"
    if [ -n "$current_step" ]; then
      echo "failed: $current_step"
      sed -n "/^=== ${current_step%%.*}\./,/^=== Cleaning up/p" "$work/log" | sed '$d' | tail -n 20
    fi
    echo "$1"
  } | sed -E 's/arn:aws[^ ]*:(iam|sts):[^ ]*/YOUR-ARN/g; s/[0-9]{12}/ACCOUNT/g'
}

clean_up() {
  local code=$? has_destroyed=true
  trap '' INT QUIT TERM
  set +e
  printf '\n=== Cleaning up, once the running command has ended\n'
  wait_for_jobs

  if [ -d "$work/main/.terraform" ]; then undisturbed destroy_objects || has_destroyed=false; fi
  if [ -s "$work/support/terraform.tfstate" ] && ! undisturbed destroy_bucket; then
    report "failed: cleaning up"
    if [ -s "$work/left" ]; then echo "AWS still has: $(cat "$work/left")"; fi
    echo "The trial has failed, and objects named $name may be left. To remove those that a state knows, run:"
    echo "  $peer -chdir=$work/main destroy && $peer -chdir=$work/support destroy"
    finish 1
  fi

  if "$has_destroyed"; then report "passed: cleaning up"; else report "failed: a destroy, but AWS has nothing left"; fi
  rm -rf "$work"
  if [ "$code" -eq 0 ] && "$has_destroyed"; then
    echo "The trial has passed."
    finish 0
  fi
  echo "The trial has stopped early, and has left nothing."
  finish $((code ? code : 1))
}

# Exits once all output is printed.
finish() {
  exec > /dev/null 2>&1
  wait "$relay"
  exit "$1"
}

trap clean_up EXIT
trap 'exit 130' INT QUIT TERM
# A closed terminal would kill an apply halfway. So the trial goes on to its end.
trap '' HUP

step "1. $peer creates a bucket, and twelve objects whose state lies in it"
mkdir "$work/plugins" "$work/support" "$work/main"
cd "$work/support"
cp "$example/support/main.tf" .
echo "name = \"$name\"" > terraform.tfvars
"$peer" init
"$peer" apply
region=$("$peer" output -raw region)

cd "$work/main"
cp "$example/main.tf" ../support/.terraform.lock.hcl .
printf '.terraform/\ntheirs.*\n' > .gitignore
cat > backend.tf << END
terraform {
  backend "s3" {
    bucket       = "$name"
    key          = "trial.tfstate"
    region       = "$region"
    use_lockfile = true
  }
}
END
git init -q -b main
set_port 80
"$peer" init
undisturbed "$peer" apply -auto-approve

step "2. Both tools plan a new port"
set_port 443
time "$peer" plan -out theirs.plan > /dev/null
"$peer" show -json theirs.plan > theirs.json
pravo init
time pravo plan -compare theirs.json

step "3. A quick plan gives the same changes"
time pravo plan -minimal-refresh -compare theirs.json

step "4. pravo checks the locks of the bucket, migrates the state, and applies"
pravo state check-store
has_migrated=true
undisturbed pravo apply -auto-approve -minimal-refresh -summary

step "5. pravo downloads the provider for two branches, which apply at once"
mkdir "$work/downloads"
for branch in ann bob; do
  git worktree add -q -b "$branch" "../$branch" main
  cat > "../$branch/$branch.tf" << END
resource "aws_ssm_parameter" "$branch" {
  name  = "/\${var.name}/$branch"
  type  = "String"
  tier  = "Standard"
  value = "$branch"
}
END
  git -C "../$branch" add .
  git -C "../$branch" commit -qm "Add a parameter"
  TF_PLUGIN_CACHE_DIR=$work/downloads pravo -C "../$branch" init
done

for branch in ann bob; do
  start pravo -C "../$branch" apply -base main -auto-approve -summary
done
wait_for_jobs
git merge -q --no-edit ann bob

step "6. $peer finds nothing left to do, and applies another port"
"$peer" plan -detailed-exitcode
set_port 8443
undisturbed "$peer" apply -auto-approve

step "7. pravo finds nothing left to do"
pravo plan -detailed-exitcode
step
