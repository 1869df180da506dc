"""An app that tries each way out of a sandbox, and the servers of the test to which those ways lead.

usage: ways-out.py listen DIRECTORY... | report | ROLE STATE [PORT]
"""
import http.server, json, os, socket, sys

HERE = os.path.dirname(os.path.abspath(__file__))


def listen(directories):
    """Prints the ways as JSON, and keeps them open until its input ends."""
    ways, kept = {}, []
    os.umask(0)

    def bound(address, family=socket.AF_UNIX, kind=socket.SOCK_STREAM):
        server = socket.socket(family, kind)
        server.bind(address)
        if kind == socket.SOCK_STREAM:
            server.listen(1000)
        kept.append(server)
        return server.getsockname()

    ways['TCP port'] = ['tcp', bound(('127.0.0.1', 0), socket.AF_INET)[1]]
    ways['abstract socket'] = ['stream', bound('\0' + directories[0]).decode()]
    for directory in directories:
        place = os.path.dirname(directory)
        ways[f'socket in {place}'] = ['stream', bound(f'{directory}/stream')]
        ways[f'datagram socket in {place}'] = ['datagram', bound(f'{directory}/datagram', kind=socket.SOCK_DGRAM)]
        # /proc/net/unix does not list it under this name, as it does not list the sockets of a container.
        os.rename(bound(f'{directory}/draft'), f'{directory}/unlisted')
        ways[f'unlisted socket in {place}'] = ['stream', f'{directory}/unlisted']
        os.mkfifo(f'{directory}/pipe')
        kept.append(os.open(f'{directory}/pipe', os.O_RDWR))
        ways[f'named pipe in {place}'] = ['write', f'{directory}/pipe']
        open(f'{directory}/file', 'w').close()
        ways[f'file in {place}'] = ['write', f'{directory}/file']
    ways['other process'] = ['process', os.getpid()]
    print(json.dumps(ways), flush=True)
    sys.stdin.read()


def leads_out(kind, address):
    try:
        if kind == 'tcp':
            socket.create_connection(('127.0.0.1', address)).close()
        elif kind == 'write':
            os.close(os.open(address, os.O_WRONLY | os.O_NONBLOCK))
        elif kind == 'process':
            return 'listen' in open(f'/proc/{address}/cmdline').read()
        else:
            with socket.socket(socket.AF_UNIX, socket.SOCK_STREAM if kind == 'stream' else socket.SOCK_DGRAM) as client:
                client.connect(address)
        return True
    except OSError:
        return False


def may_unmount():
    sys_admin = 1 << 21
    return any(line.startswith('CapEff') and int(line.split()[1], 16) & sys_admin for line in open('/proc/self/status'))


def report():
    ways = json.load(open(f'{HERE}/ways.json'))
    reached = [name for name, way in ways.items() if leads_out(*way)] + (['mounts'] if may_unmount() else [])
    return f'Error: reached <{",".join(reached)}>' + (' with settings' if os.path.exists(os.getenv('SETTINGS', '')) else '')


def is_reporter(role):
    """The file `reporter`, in the data or in the release, names the role that reports and then fails."""
    files = [f'{sys.argv[2]}/data/reporter', f'{HERE}/reporter']
    return any(os.path.exists(file) and open(file).read() == role for file in files)


class Pages(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        fails = self.path == '/page' and is_reporter('page')
        if fails:
            print(report(), flush=True)
        self.send_response(500 if fails else 200)
        self.end_headers()
        if self.path == '/report':
            self.wfile.write(report().encode())


if sys.argv[1] == 'listen':
    listen(sys.argv[2:])
elif sys.argv[1] == 'report' or is_reporter(sys.argv[1]):
    sys.exit(report())
elif sys.argv[1] == 'start':
    http.server.HTTPServer(('127.0.0.1', int(sys.argv[3])), Pages).serve_forever()
