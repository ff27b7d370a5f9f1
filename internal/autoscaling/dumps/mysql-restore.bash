# A user that the first start has created keeps its password.
passwords=$(sql -e "SELECT CONCAT('SHOW CREATE USER ', QUOTE(user), '@', QUOTE(host), ';') FROM mysql.user
    WHERE authentication_string <> '' AND user NOT LIKE 'mysql.%'" |
  sql --init-command='SET sql_mode = DEFAULT /*!80017 , print_identified_with_as_hex = ON */' |
  sed -E 's/^CREATE/ALTER/; s/ (DEFAULT ROLE|REQUIRE) .*//; s/$/;/')
# These settings end with this server, which runs only for the load.
sql -e 'SET GLOBAL max_allowed_packet = 1073741824, GLOBAL log_bin_trust_function_creators = ON'
[ "$(sql -e 'SELECT @@event_scheduler')" != ON ] || sql -e 'SET GLOBAL event_scheduler = OFF'
{ cat; echo "$passwords"; } | sql --init-command='SET sql_log_bin = OFF, autocommit = ON'
