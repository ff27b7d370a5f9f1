//go:build !linux

package main

import "os/exec"

// addKeeper does nothing here: the tests that start daemons need Linux.
func addKeeper(*exec.Cmd) {}

func actAsKeeper() {}
