package main

import (
	"strings"
	"testing"
)

func TestEachNameOfOnlyMustSelectAMeasurement(t *testing.T) {
	known := []string{"POOL", "JOB"}
	if err := checkOnly(map[string]bool{"JOB": true}, known); err != nil {
		t.Error(err)
	}
	err := checkOnly(map[string]bool{"JOB": true, "POOLS": true}, known)
	if err == nil || !strings.Contains(err.Error(), `"POOLS"; choose from JOB, POOL`) {
		t.Errorf("got %v, want the unknown name and the choices", err)
	}
}
