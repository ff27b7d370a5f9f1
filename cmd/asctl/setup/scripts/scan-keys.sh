# Reports the host keys of the SSH server at address and port, if one responds.
say keys "$(ssh-keyscan -T 3 -p "$port" -- "$address" 2>/dev/null | grep -v '^#' | cut -d' ' -f2,3)"
