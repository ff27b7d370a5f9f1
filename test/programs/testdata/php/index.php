<?php
// The application for PHP-FPM. It also serves the health path.
if ($_SERVER["REQUEST_URI"] === "/up") {
    exit("up\n");
}
$size = strlen(file_get_contents("php://input"));
$database = fsockopen($_SERVER["DATABASE_HOST"], (int) $_SERVER["DATABASE_PORT"]);
stream_set_timeout($database, 600);
fwrite($database, "{$_SERVER["QUERY_STRING"]}&bytes=$size\n");
echo $_SERVER["AS_INSTANCE"], " ", fgets($database);
