# The package's own unit does not start, since it has no configuration. download: not empty to stop after that.
lock
install_packages keepalived ${download:+--download-only} keepalived
