# A role that the first start has created keeps its password.
prepare="UPDATE pg_database SET datistemplate = false WHERE datname NOT IN ('template0', 'template1');
CREATE FUNCTION pg_temp.load_role(id text, options text) RETURNS void LANGUAGE plpgsql AS \$\$
DECLARE own text := (SELECT rolpassword FROM pg_authid WHERE oid = to_regrole(id));
BEGIN
  IF id = quote_ident(current_user) THEN RETURN; END IF;
  IF to_regrole(id) IS NULL THEN EXECUTE 'CREATE ROLE ' || id; END IF;
  EXECUTE format('ALTER ROLE %s %s', id, options);
  IF own IS NOT NULL THEN EXECUTE format('ALTER ROLE %s PASSWORD %L', id, own); END IF;
END \$\$"
# Only the lines before the first database change. The superuser of another server cannot be a grantor.
LC_ALL=C sed -E '1,/^-- PostgreSQL database dump$/ {
  /^(DROP|CREATE) ROLE /d
  s/^ALTER ROLE (.*) WITH ((NO)?SUPERUSER .*);$/SELECT pg_temp.load_role($_$\1$_$, $_$\2$_$);/
  s/^(GRANT .*) GRANTED BY .*;$/DO $_$BEGIN & EXCEPTION WHEN insufficient_privilege THEN \1; END$_$;/
}' | psql -Xq --no-password -v ON_ERROR_STOP=1 -v VERBOSITY=terse -o /dev/null -c "$prepare" -f -
