package note

// Jobs that run in an instance.
var (
	InInstanceUnsupported = define("IN_INSTANCE_UNSUPPORTED",
		"provider {provider} runs no job in an instance: only the type docker does")
	JobAwaitsInstance = define("JOB_AWAITS_INSTANCE", "no instance of configuration {configuration} is in service")
	JobLacksInstance  = define("JOB_LACKS_INSTANCE",
		"group {group} has size 0, so there is no instance to run the command in")
	JobInstanceLeft = define("JOB_INSTANCE_LEFT", "instance {instance} left service while the command ran[: {detail}]")
	JobForgotten    = define("JOB_FORGOTTEN", "host {host} no longer knows the command, or its exit code")
	JobOutlives     = define("JOB_OUTLIVES",
		"skipped, because the command of job {job} may still run in instance {instance}: "+
			"stop it with `asctl instance exec`, or replace the instance")
)
