exec pg_dumpall --no-password --clean --if-exists
