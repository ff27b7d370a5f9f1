package main

import "cmp"

// aliases maps the ids that --only accepts, and that files of earlier results have, to the names of the measurements.
var aliases = map[string]string{
	"F1": "FSYNC", "F2": "EMPTY-CALLS",
	"G1": "WRITES", "G2": "WRITES-FEW-CLIENTS", "G3": "WRITE-LATENCY", "G4": "BATCHES", "G5": "CPU", "G6": "FAILOVER",
	"G7": "FROZEN-LEADER", "G8": "ROLLING-RESTART", "G9": "LAUNCH", "G10": "LARGE-LAUNCH", "G11": "MEMORY", "G12": "APPLY",
	"G13": "SNAPSHOT", "G14": "FOLLOWER-RESTART", "G15": "TRUNCATION", "G16": "REST", "G17": "WATCH", "G18": "REACTION",
	"G19": "SAMPLES", "G20": "READS", "G21": "IDLE-ALARMS", "G22": "IDLE-CPU", "G23": "PAGES", "G24": "LONGEST-CHANGE",
}

// nameOf returns the name of a measurement, given that name or its alias.
func nameOf(name string) string { return cmp.Or(aliases[name], name) }
