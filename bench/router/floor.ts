// The least that a proxy on Node's `http2` can do: it sends fixed bytes to the service, and parses and logs nothing.
import { readFileSync } from 'node:fs';
import { createSecureServer, type ServerHttp2Stream } from 'node:http2';
import { connect } from 'node:net';

const [port, service, certificate = '', key = ''] = process.argv.slice(2);
const BODY_BYTES = 100;
const buffer = Buffer.alloc(4_096);

type Forward = (stream: ServerHttp2Stream) => void;
const idle: Forward[] = [];

function dial(): Forward {
  let waiting: ServerHttp2Stream | null = null;
  const callback = (length: number): boolean => {
    if (waiting?.destroyed === false) {
      waiting.respond({ ':status': 200, 'content-type': 'text/plain', 'content-length': BODY_BYTES });
      waiting.end(Buffer.from(buffer.subarray(length - BODY_BYTES, length)));
    }
    waiting = null;
    idle.push(forward);
    return true;
  };
  const socket = connect({ host: '127.0.0.1', port: Number(service), noDelay: true, onread: { buffer, callback } });
  const forward: Forward = (stream) => {
    waiting = stream;
    socket.write('GET / HTTP/1.1\r\nHost: x\r\n\r\n', 'latin1');
  };
  return forward;
}

const ignore = (): void => undefined;
createSecureServer({ cert: readFileSync(certificate), key: readFileSync(key), noDelay: true })
  .on('stream', (stream: ServerHttp2Stream) => (idle.pop() ?? dial())(stream.on('error', ignore)))
  .listen(Number(port), '127.0.0.1');
