# shellcheck shell=bash
# Applies the declared users and their ACLs. apply.sh sources this file.

DECLARED_ACLS=/etc/kafka/declared-acls

# Reads the JSON of `garam acl`, and prints a line for each ACL, with its seven strings separated by tabs.
acl_lines() {
  perl -0777 -ne 'print join("\t", /"\w+":\s*"((?:[^"\\]|\\.)*)"/g), "\n" for /\{(?:"(?:[^"\\]|\\.)*"|[^"}])*\}/g'
}

# add_acl allow|deny USER OPERATIONS RESOURCE…
add_acl() { garam acl "$@" --json | acl_lines >>$DECLARED_ACLS; }

# remove_undeclared_acls USER: allowances go before denials, so that the user gains no right in between.
remove_undeclared_acls() {
  local acls acl principal permission operation type name pattern host
  acls=$(garam acl list "$1" --json | acl_lines | sort)
  while IFS= read -r acl; do
    IFS=$'\t' read -r principal permission operation type name pattern host <<<"$acl"
    [[ $principal == "User:$1" ]] || continue
    ! grep --quiet --fixed-strings --line-regexp -- "$acl" $DECLARED_ACLS || continue
    printf -v name %b "${name//\\\"/\"}"
    local words=("$type:$name" --literal)
    [[ $pattern != prefixed ]] || words=("$type:$name*")
    [[ $permission != deny ]] || words+=(--deny)
    garam acl remove "$1" "$operation" "${words[@]}" --host "$host"
  done <<<"$acls"
}

# shellcheck disable=SC2153  # USERS comes from templates/_files.tpl.
apply_users() {
  local before existing user
  before=$(applied users)
  existing=$(garam user list | awk 'NR > 1 { print $1 }')
  for user in $before; do
    ! contains "$USERS" "$user" || continue
    ! contains "$existing" "$user" || garam user delete "$user"
    : >$DECLARED_ACLS
    remove_undeclared_acls "$user"
  done
  record users "$USERS"
  : >$DECLARED_ACLS
  declared_acls
  for user in $USERS; do
    remove_undeclared_acls "$user"
    if contains "$existing" "$user"; then
      garam user password "$user" --password-file "/secrets/users/$user"
    else
      garam user create "$user" --password-file "/secrets/users/$user"
    fi
  done
}
