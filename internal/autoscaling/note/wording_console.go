package note

// ConsoleSaid quotes the console of a machine whose launch has failed.
var ConsoleSaid = define("CONSOLE_SAID", "the console of {instance} said: {line}")
