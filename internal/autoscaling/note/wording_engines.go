package note

// MachineInterrupted is MachineEnded for an end that the platform has caused, which is no failure of the program.
var MachineInterrupted = define("MACHINE_INTERRUPTED", "the machine ended[: {message}]")

// Where an image cannot run.
var (
	HostCannotRunImage    = define("HOST_CANNOT_RUN_IMAGE", "{host} is {architecture}, for which the image is not built")
	ImageRunsOnNoHostType = define("IMAGE_RUNS_ON_NO_HOST_TYPE", "the image is not built for the architecture of its types")
)
