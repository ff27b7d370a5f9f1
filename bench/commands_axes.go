package main

// lifeOf returns the commands that create the input, apply it again and compare it, then the others, and its deletion.
func lifeOf(file, item string, others ...command) []command {
	commands := []command{
		{viaAsctl, "apply --wait -f " + file, item, created},
		{viaAsctl, "apply -f " + file, "", unchanged},
		{viaAsctl, "diff -f " + file, "", diffed},
		{viaAsctl, "apply --wait -f " + file, "", ""},
	}
	return append(append(commands, others...), command{viaAsctl, "delete --force --yes --wait -f " + file, "", deleted})
}

// query returns a command that only reads.
func query(via surface, line, item string) command {
	return command{via: via, line: line, item: item}
}

// The console's commands are the first pages that it asks for. The other lists are read to their end.
var axes = []axis{
	{name: "groups", usual: 100, fill: writeGroups, commands: lifeOf("input.yaml", "rule/",
		query(viaAsctl, "group list -o name", "\n"),
		query(viaAsctl, "doctor", ""),
		query(viaAsctl, "snapshot save state", ""),
		query(viaREST, "groups?pageToken={token}", `"maxSize"`),
		query(viaREST, "groups/-/rules?pageToken={token}", `"etag"`),
		query(viaConsole, "groups?pageSize=100", ""),
		query(viaConsole, "findings", ""),
		query(viaAWS, "DescribeAutoScalingGroups&MaxRecords=100&NextToken={token}", "<AutoScalingGroupARN>"),
		query(viaESS, "DescribeScalingGroups&PageSize=50&PageNumber={page}", `"ScalingGroupName"`),
		query(viaHuawei, "scaling_group?limit=100&start_number={offset}", `"scaling_group_name"`),
		command{viaAsctl, "apply --wait -f changed.yaml", " updated", changed},
	)},
	{name: "instances", usual: 1000, fill: writeInstances, commands: lifeOf("input.yaml", "",
		query(viaAsctl, "instance list web", "IN_SERVICE"),
		query(viaAsctl, "group describe web", ""),
		query(viaAsctl, "explain group web", ""),
		query(viaAsctl, "doctor", ""),
		query(viaREST, "groups/web/instances?pageToken={token}", `"IN_SERVICE"`),
		query(viaConsole, "groups/web/instances?pageSize=100", ""),
		query(viaConsole, "groups/web:explain", ""),
		query(viaAWS, "DescribeAutoScalingInstances&MaxRecords=50&NextToken={token}", "<InstanceId>"),
		query(viaESS, "DescribeScalingInstances&PageSize=100&PageNumber={page}", `"InstanceId"`),
		query(viaHuawei, "scaling_group_instance/{uid}/list?limit=100&start_number={offset}", `"instance_id"`),
	)},
	{name: "rules", usual: 100, fill: writeRules, commands: lifeOf("input.yaml", "rule/",
		query(viaAsctl, "rule list web -o name", "\n"),
		query(viaAsctl, "explain group web", ""),
		query(viaAsctl, "export group web", "kind: Rule"),
		query(viaREST, "groups/web/rules?pageToken={token}", `"etag"`),
		query(viaConsole, "groups/web/rules?pageSize=1000", ""),
		query(viaAWS, "DescribePolicies&MaxRecords=100&NextToken={token}", "<PolicyName>"),
		query(viaESS, "DescribeScalingRules&PageSize=50&PageNumber={page}", `"ScalingRuleName"`),
	)},
	{name: "services", usual: 20, settings: engineSettings, fill: writeServices, commands: lifeOf("compose.yaml", "group/",
		query(viaAsctl, "convert -f compose.yaml", "kind: Group"),
		query(viaConsole, "/v1/namespaces/shop/groups?pageSize=1000", ""),
		query(viaConsole, "/v1/namespaces/shop/findings?pageSize=1000", ""),
	)},
	{name: "versions", usual: 100, fill: fillVersions, commands: []command{
		query(viaAsctl, "configuration versions app --limit 0 -o json", `"RELEASE"`),
		query(viaAsctl, "configuration describe app", ""),
		query(viaREST, "configurations/app/versions?pageToken={token}", `"RELEASE"`),
		query(viaAsctl, "export configuration app", ""),
		{viaAsctl, "configuration update app --env RELEASE=last --wait", "", changed},
	}},
	{name: "secrets", usual: 100, fill: fillSecrets, commands: lifeOf("input.yaml", "configuration/",
		query(viaAsctl, "secret list -o name", "\n"),
		query(viaREST, "secrets?pageToken={token}", "/secrets/"),
		command{viaAsctl, "secret set s0 --from-file value", "", changed},
	)},
	{name: "hosts", usual: 30, settings: simHosts(func(size int) int { return size }), fill: writeHostLoad, commands: lifeOf("input.yaml", "",
		query(viaAsctl, "host list", "READY"),
		query(viaAsctl, "doctor", ""),
		query(viaREST, "/v1/hosts?pageToken={token}", `"READY"`),
		query(viaConsole, "/v1/hosts?pageSize=10&filter=state!=READY", ""),
		command{viaAsctl, "host drain sim/h0 --yes --wait", "", changed},
	)},
	{name: "volumes", usual: 30, settings: simHosts(func(int) int { return 3 }), fill: writeVolumes, commands: lifeOf("input.yaml", "group/",
		query(viaAsctl, "volume list", "data-"),
		query(viaAsctl, "doctor", ""),
		query(viaREST, "volumes?pageToken={token}", `"data-`),
		query(viaConsole, "volumes?pageSize=1000&skipSizes=true", ""),
	)},
	{name: "backups", usual: 100, settings: repositorySettings, commands: []command{
		query(viaAsctl, "volume backups", "data"),
		query(viaREST, "backups", `"files"`),
		query(viaConsole, "backupStatus", ""),
	}},
	{name: "history", usual: 200, fill: fillHistory, commands: []command{
		query(viaAsctl, "activity list web --limit 0 -o name", "\n"),
		query(viaAsctl, "explain group web", ""),
		query(viaREST, "groups/web/activities?pageToken={token}", `"kind"`),
		query(viaConsole, "groups/web/activities?pageSize=100&filter=status!=REJECTED", ""),
		query(viaAWS, "DescribeScalingActivities&AutoScalingGroupName=web&MaxRecords=100&NextToken={token}", "<ActivityId>"),
		query(viaESS, "DescribeScalingActivities&ScalingGroupId=asg-web&PageSize=50&PageNumber={page}", `"ScalingActivityId"`),
		query(viaHuawei, "scaling_activity_log/{uid}?limit=100&start_number={offset}", `"start_time"`),
	}},
}
