// Package deploy has the files of the package that "asctl cluster up" installs, too.
package deploy

import _ "embed"

// Unit is the systemd unit of a node.
//
//go:embed package/asserver.service
var Unit string

// PostInstall is the script that creates the node's user, and makes systemd read the unit.
//
//go:embed package/postinstall.sh
var PostInstall string
