#!/bin/sh
# Starts Tomcat in the instance's directory, with Debian's settings and the instance's address.
# With CONTEXT, the application is also below that path.
set -eu
export CATALINA_HOME=/usr/share/tomcat10 CATALINA_BASE="$PWD"
mkdir -p logs temp webapps/ROOT/WEB-INF
cp -r $CATALINA_HOME/etc conf
sed -i "s/<Connector port=\"8080\"/<Connector address=\"$AS_ADDRESS\" port=\"$PORT\"/" conf/server.xml
cp "$APP/tomcat/index.jsp" webapps/ROOT
cp "$APP/tomcat/web.xml" webapps/ROOT/WEB-INF
[ -z "${CONTEXT:-}" ] || cp -r webapps/ROOT "webapps/$CONTEXT"
exec $CATALINA_HOME/bin/catalina.sh run
