if systemctl -q is-active asserver; then say status "$(systemctl show --value -p StatusText asserver)"; fi
