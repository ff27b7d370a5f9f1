# shellcheck shell=sh
php=$(apt-cache depends libapache2-mod-php | sed -n 's/.*Depends: libapache2-mod-//p')
download apache2-bin "libapache2-mod-$php" "$php-common" "$php-mysql" "$php-opcache" \
	wordpress wordpress-theme-twentytwentythree
packages=../packages/usr
user www-data 33

install -d usr/src usr/lib/apache2 usr/lib/extensions etc/apache2
install -d -o 33 -g 33 var/www/html
cp -a $packages/share/wordpress usr/src
find usr/src/wordpress -type l -delete # they lead to other packages, for editing pictures and sound
cp $packages/sbin/apache2 usr/sbin
for module in mod_mpm_prefork mod_authz_core mod_dir "lib$php"; do
	cp "$packages/lib/apache2/modules/$module.so" usr/lib/apache2
done
for extension in opcache ctype mysqlnd mysqli; do
	cp $packages/lib/php/*/$extension.so usr/lib/extensions
done
copy usr/share/zoneinfo/UTC "usr/lib/$(uname -m)-linux-gnu/libgcc_s.so.1"

cat >etc/apache2/php.ini <<END
extension_dir=/usr/lib/extensions
zend_extension=opcache
extension=ctype
extension=mysqlnd
extension=mysqli
display_errors=off
log_errors=on
END
cat >etc/apache2/apache2.conf <<END
LoadModule mpm_prefork_module /usr/lib/apache2/mod_mpm_prefork.so
LoadModule authz_core_module /usr/lib/apache2/mod_authz_core.so
LoadModule dir_module /usr/lib/apache2/mod_dir.so
LoadModule php_module /usr/lib/apache2/lib$php.so
PHPIniDir /etc/apache2
ServerName localhost
Listen 80
User www-data
Group www-data
PidFile /run/apache2.pid
DefaultRuntimeDir /run
ErrorLog /dev/stderr
CustomLog /dev/stdout "%h %r %>s"
DocumentRoot /var/www/html
DirectoryIndex index.php
FallbackResource /index.php
<FilesMatch \.php$>
	SetHandler application/x-httpd-php
</FilesMatch>
END
cat >usr/src/wordpress/wp-config.php <<'END'
<?php
foreach (['HOST' => 'mysql', 'NAME' => 'wordpress', 'USER' => '', 'PASSWORD' => ''] as $key => $default) {
	define("DB_$key", getenv("WORDPRESS_DB_$key") ?: $default);
}
define('DB_CHARSET', 'utf8mb4');
$table_prefix = 'wp_';
if (($_SERVER['HTTP_X_FORWARDED_PROTO'] ?? '') == 'https') {
	$_SERVER['HTTPS'] = 'on';
}
eval(getenv('WORDPRESS_CONFIG_EXTRA') ?: '');
defined('ABSPATH') || define('ABSPATH', __DIR__ . '/');
require_once ABSPATH . 'wp-settings.php';
END
settings <<END
{"Entrypoint": ["docker-entrypoint.sh"], "Cmd": ["apache2", "-DFOREGROUND"], "StopSignal": "SIGWINCH",
"Env": ["PATH=/usr/local/bin:/usr/sbin:/usr/bin"], "WorkingDir": "/var/www/html",
"ExposedPorts": {"80/tcp": {}}, "Volumes": {"/var/www/html": {}}}
END
