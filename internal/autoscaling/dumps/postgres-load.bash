sql() { psql -XqAt --no-password -v ON_ERROR_STOP=1 -v VERBOSITY=terse "$@"; }

# These win over the settings that the dump gives to a database or a role.
prepare_server() {
  export PGOPTIONS='-c default_transaction_read_only=off -c statement_timeout=0 -c role=none'
  PGOPTIONS+=' -c client_min_messages=warning -c lc_messages=C'
  PGOPTIONS+=' -c timescaledb.restoring=on' # as timescaledb_pre_restore() sets it; any other server ignores it
  PGOPTIONS+=$(sql -c "SELECT ' -c idle_session_timeout=0' FROM pg_settings WHERE name = 'idle_session_timeout'")
}

prepare_dump() { cat; }

is_whole() { [ "$2" = '-- PostgreSQL database cluster dump' ]; }

# Prints statements that give each role whose password is one of the secrets that password again. A login would not
# tell, since the image trusts local ones. So this computes the stored key of SCRAM-SHA-256.
print_kept_passwords() {
  local secret list=
  for secret in "${secrets[@]}"; do list+=${list:+,}$(hex "$secret"); done
  { echo "\\set secrets '$list'"; cat; } <<'END' | sql
CREATE FUNCTION pg_temp.bits(bytea) RETURNS bit(512) LANGUAGE sql AS $$ SELECT ('x' || encode($1, 'hex'))::bit(512) $$;
CREATE FUNCTION pg_temp.hmac(secret bit(512), message bytea) RETURNS bytea LANGUAGE plpgsql AS $$
BEGIN
  message := sha256(substr(bit_send(secret # ('x' || repeat('36', 64))::bit(512)), 5) || message);
  RETURN sha256(substr(bit_send(secret # ('x' || repeat('5c', 64))::bit(512)), 5) || message);
END $$;
CREATE FUNCTION pg_temp.is_password(secret bytea, id text, stored text) RETURNS bool STRICT LANGUAGE plpgsql AS $$
DECLARE
  field text[] := regexp_split_to_array(stored, '[$:]'); /* method, rounds, salt, stored key */
  block bytea := decode(field[3], 'base64') || int4send(1);
  padded bit(512);
  salted bit(512) := 0::bit(512);
BEGIN
  IF field[1] <> 'SCRAM-SHA-256' OR to_regproc('pg_catalog.sha256') IS NULL THEN
    RETURN stored = 'md5' || md5(secret || textsend(id));
  END IF;
  padded := pg_temp.bits(CASE WHEN length(secret) > 64 THEN sha256(secret) ELSE secret END);
  FOR round IN 1..field[2]::int LOOP
    block := pg_temp.hmac(padded, block);
    salted := salted # pg_temp.bits(block);
  END LOOP;
  RETURN sha256(pg_temp.hmac(salted, 'Client Key')) = decode(field[4], 'base64');
END $$;
SELECT DISTINCT format('UPDATE pg_authid SET rolpassword = %L WHERE rolname = %L;', rolpassword, rolname)
  FROM pg_authid, unnest(string_to_array(:'secrets', ',')) secret
  WHERE rolname <> current_user AND pg_temp.is_password(decode(secret, 'hex'), rolname::text, rolpassword);
END
}

# Only POSTGRES_USER stays. The dump itself replaces the databases postgres and template1.
empty_server() {
  local roles='FROM pg_roles WHERE oid >= 16384 AND rolname <> current_user'
  local disown="SELECT format('REASSIGN OWNED BY %1\$I TO CURRENT_USER; DROP OWNED BY %1\$I', rolname) $roles"
  sql <<END
SELECT format('ALTER DATABASE %I IS_TEMPLATE false', datname), format('DROP DATABASE %I', datname)
  FROM pg_database WHERE datname NOT IN ('postgres', 'template0', 'template1') \gexec
$disown \gexec
\connect template1
$disown \gexec
SELECT format('DROP ROLE %I', rolname) $roles \gexec
END
}

# Each session of a lenient load gets these. One error in a COPY would lose all rows of its table.
read -r -d '' helpers <<'END' || true
CREATE TEMPORARY TABLE IF NOT EXISTS postponed_checks (owner regclass, id name, definition text, remark text);

/* A dump clears the search path, but the body of a function may name others without their schema. */
CREATE OR REPLACE FUNCTION pg_temp.search_all_schemas() RETURNS text LANGUAGE sql AS $$
  SELECT set_config('search_path', string_agg(quote_ident(nspname), ',' ORDER BY nspname <> 'public', nspname), false)
    FROM pg_namespace WHERE nspname !~ '^pg_|^information_schema$'
$$;

/* Without their table, psql would run the rows as SQL. A check may read a table that is still empty. */
CREATE OR REPLACE FUNCTION pg_temp.before_rows(target text) RETURNS void LANGUAGE plpgsql AS $$
DECLARE
  id text := substring(target FROM '^(?:"[^"]*"|[^ "])+');
  columns text := btrim(substr(target, length(id) + 1), ' ()');
  c record;
BEGIN
  IF to_regclass(id) IS NULL THEN
    EXECUTE format('CREATE SCHEMA IF NOT EXISTS %I', (parse_ident(id))[1]);
    EXECUTE format('CREATE TABLE %s (%s)', id, regexp_replace(columns, '("[^"]*")+|[^ ,"]+', '\& text', 'g'));
    RAISE WARNING 'ERROR:  table % could not be created, so all its columns have the type text', id;
  END IF;
  FOR c IN SELECT oid, conname FROM pg_constraint WHERE conrelid = to_regclass(id) AND contype = 'c'
    AND coninhcount = 0 AND NOT EXISTS (SELECT FROM pg_inherits WHERE inhparent = conrelid)
  LOOP
    INSERT INTO pg_temp.postponed_checks
      VALUES (to_regclass(id), c.conname, pg_get_constraintdef(c.oid), obj_description(c.oid, 'pg_constraint'));
    EXECUTE format('ALTER TABLE %s DROP CONSTRAINT %I', id, c.conname);
  END LOOP;
END $$;

CREATE OR REPLACE FUNCTION pg_temp.add_checks() RETURNS void LANGUAGE plpgsql AS $$
DECLARE c record;
BEGIN
  PERFORM pg_temp.search_all_schemas();
  FOR c IN DELETE FROM pg_temp.postponed_checks RETURNING * LOOP
    BEGIN
      EXECUTE format('ALTER TABLE %s ADD CONSTRAINT %I %s', c.owner, c.id, c.definition);
    EXCEPTION WHEN OTHERS THEN
      RAISE WARNING 'ERROR:  %, so constraint % is NOT VALID', SQLERRM, c.id;
      EXECUTE format('ALTER TABLE %s ADD CONSTRAINT %I %s NOT VALID', c.owner, c.id, c.definition);
    END;
    EXECUTE format('COMMENT ON CONSTRAINT %I ON %s IS %L', c.id, c.owner, c.remark);
  END LOOP;
END $$;
END

# Rows and quoted text, such as the body of a function, pass unchanged, whatever their lines look like.
# Only tables get the search path: it lets a user's function stand in for a built-in one.
call_helpers() {
  LC_ALL=C awk -v opener="[\"']|--|/[*]|[\$]([A-Za-z_][A-Za-z_0-9]*)?[\$]" '
    # Sets closer to what ends the quote that is open after the text. A doubled quote counts as an end and a start.
    function scan(text,    at) {
      while (1) {
        if (closer != "") {
          at = index(text, closer)
          if (!at) return
          text = substr(text, at + length(closer))
          closer = ""
        }
        if (!match(text, opener) || substr(text, RSTART, 2) == "--") return
        closer = substr(text, RSTART, RLENGTH)
        if (closer == "/*") closer = "*/"
        text = substr(text, RSTART + RLENGTH)
      }
    }
    in_rows { print; in_rows = $0 != "\\."; next }
    copy != "" || (closer == "" && /^COPY /) {
      copy = copy $0 "\n"
      scan($0)
      if (closer != "") next
      target = substr(copy, 6)
      in_rows = sub(/ FROM stdin;\n$/, "", target)
      if (in_rows) print "SELECT pg_temp.before_rows($_$" target "$_$);"
      printf "%s", copy
      copy = ""
      next
    }
    closer != "" { print; scan($0); next }
    /^\\/ { print; next }
    /^SET client_min_messages = warning;$/ { print $0 " :helpers"; next }
    /^-- (Data for )?Name: .*; Type: TABLE( DATA)?; Schema: .*; Owner: / { print "SELECT pg_temp.search_all_schemas();"; next }
    /^-- Name: .*; Type: .*; Schema: .*; Owner: / { print "SET search_path = pg_catalog;"; next }
    /^-- PostgreSQL database dump complete$/ { print "SELECT pg_temp.add_checks();"; next }
    { print; scan($0) }
    END { printf "%s", copy }'
}

# Each error gets the start of its statement, which ends before a literal that might be a password.
print_errors() {
  local line error statement
  while IFS= read -r line; do
    case $line in
    psql:*'STATEMENT:  '*)
      statement=${line#*STATEMENT:  }
      printf '%s; in: %.120s\n' "$error" "${statement%%\'*}"
      error=
      ;;
    psql:*ERROR:* | psql:*FATAL:* | psql:*PANIC:* | psql:*error:*)
      [ -z "$error" ] || printf '%s\n' "$error"
      error=${line#psql*: }
      error=${error#WARNING:  }
      ;;
    esac
  done
  [ -z "$error" ] || printf '%s\n' "$error"
}

restore_leniently() {
  psql() { LANGUAGE=en command psql "$@" -v ON_ERROR_STOP=0 -v ECHO=errors -v helpers="$helpers"; }
  call_helpers | restore 2>&1 | print_errors >&2
}
