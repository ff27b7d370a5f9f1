# Runs the command after the Ruby code $1, and has its Ruby load that code first.
file=/dev/shm/as-load.rb
printf %s "$1" 2>/dev/null >$file && export RUBYOPT="$RUBYOPT -r$file"
shift
exec "$@"
