"""services.py NAME: runs one OpenStack service in one process, with NAME.conf of the working directory."""
import os
import sys


def serve(port, create_application):
    from gunicorn.app.base import BaseApplication

    class Server(BaseApplication):
        def load_config(self):
            self.cfg.set("bind", f"127.0.0.1:{port}")
            self.cfg.set("timeout", 600)

        def load(self):
            return create_application()

    del sys.argv[1:]
    os.environ.update(OS_KEYSTONE_CONFIG_DIR=os.getcwd(), OS_PLACEMENT_CONFIG_DIR=os.getcwd())
    Server().run()


def keystone():
    from keystone.server import wsgi
    serve(5000, wsgi.initialize_public_application)


def placement():
    from placement import wsgi
    serve(8778, wsgi.init_application)


def glance():
    from glance.cmd import api
    api.main()


def neutron():
    from neutron.cmd.eventlet import server  # first: it patches the standard library
    from neutron.db.migration.models import head
    import sqlalchemy
    # The migrations do not run on SQLite.
    head.get_metadata().create_all(sqlalchemy.create_engine("sqlite:///neutron.db"))
    server.main()


def nova():
    """Nova's services share the process, so they need no message broker."""
    from nova import monkey_patch  # first: it patches the standard library
    from nova import conf, config, context, objects, service
    from oslo_log import log
    config.parse_args(sys.argv)
    log.setup(conf.CONF, "nova")
    objects.register_all()
    for topic in ("conductor", "scheduler", "compute"):
        service.Service.create(binary=f"nova-{topic}", topic=topic).start()
    objects.host_mapping.discover_hosts(context.get_admin_context())
    api = service.WSGIService("osapi_compute")
    api.start()
    api.wait()


name = sys.argv[1]
sys.argv[1:] = ["--config-file", f"{name}.conf"]
globals()[name]()
