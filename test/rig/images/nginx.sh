# shellcheck shell=sh
copy usr/sbin/nginx
user nginx 101
mkdir -p etc/nginx/conf.d usr/share/nginx/html var/lib/nginx var/log/nginx
echo 'Welcome to nginx!' >usr/share/nginx/html/index.html
echo 'server { listen 80; root /usr/share/nginx/html; }' >etc/nginx/conf.d/default.conf
cat >etc/nginx/nginx.conf <<END
user nginx;
error_log stderr;
events {}
http { access_log off; include /etc/nginx/conf.d/*.conf; }
END
settings <<END
{"Cmd": ["nginx", "-g", "daemon off;"], "Env": ["PATH=/usr/sbin:/usr/bin"], "StopSignal": "SIGQUIT",
"ExposedPorts": {"80/tcp": {}}}
END
