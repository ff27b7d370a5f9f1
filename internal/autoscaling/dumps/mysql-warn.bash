# The server prints 6 digits of a FLOAT, unless the column has a number of decimals.
floats=$(sql -e "SELECT CONCAT_WS('.', table_schema, table_name, column_name) FROM information_schema.columns
  WHERE data_type = 'float' AND numeric_scale IS NULL
    AND table_schema NOT IN ('mysql', 'sys', 'information_schema', 'performance_schema')
    AND (table_schema, table_name) NOT IN (SELECT table_schema, table_name FROM information_schema.views) ORDER BY 1")
if [ -n "$floats" ]; then
  mapfile -t columns <<<"$floats"
  printf -v some '%s, ' "${columns[@]:0:3}"
  some=${some%, }
  ((${#columns[@]} <= 3)) || some+=" and $((${#columns[@]} - 3)) more"
  echo "backup warning: a dump rounds FLOAT columns to 6 digits ($some):" \
    "change them to DOUBLE, or use the backup method stop" >&2
fi
