package main

import (
	"fmt"
	"testing"
)

func TestATagInPlaceOfTheReleasesHashIsExplained(t *testing.T) {
	p := newProject(t)
	p.sh("git tag v0.7.0; echo released=v0.7.0 >" + releaseFile)
	_, err := readHistory()
	want(t, fmt.Sprint(err), "hash of its commit")
}
