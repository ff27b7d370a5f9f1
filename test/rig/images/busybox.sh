# shellcheck shell=sh
settings <<END
{"Cmd": ["sh"], "Env": ["PATH=/usr/bin"]}
END
