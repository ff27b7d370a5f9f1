// Package compose checks asctl's translation of Compose files against Docker Compose. It has only tests.
//
// For each file NAME.yaml in the directory COMPOSE_FILES, by default testdata/files, they create the containers with
// `docker compose create` and with `asctl apply`, and compare what the engine reports. A difference fails unless asctl
// has announced it. A refusal must name its line. At least COMPOSE_AT_LEAST files must convert.
//
// Another test starts and removes testdata/hooks.yaml with both, and compares what post_start and pre_stop have done.
//
// The images are stand-ins, and so are missing variables and files. All profiles are active, except those that mount
// the project's own directory. asctl gets the flags and the x-as that its refusal asks for.
//
// A directory NAME beside the file is optional. It is the project's directory, and may also have "flags" for asctl and
// a second file, compose.as.yaml. Its .env may set COMPOSE_PROFILES.
package compose
