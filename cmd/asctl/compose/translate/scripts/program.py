# Prepares to run the script or the module of its arguments as Python would.
import sys
del sys.argv[0], sys.path[:sys.path[0] == ""]
import contextlib, fcntl, os, runpy, time
is_module = sys.argv[0] == "-m"
sys.path.insert(0, os.getcwd() if is_module else os.path.dirname(os.path.realpath(sys.argv[0])))
def run_program():
    if is_module:
        del sys.argv[0]
        runpy.run_module(sys.argv[0], run_name="__main__", alter_sys=True)
    else:
        runpy.run_path(sys.argv[0], run_name="__main__")
