import { type AddressInfo, connect, createServer, type Socket } from 'node:net';
import type { Step } from './conversation.ts';

export interface Recorder {
  /** Where the client is to connect to. */
  readonly port: number;
  /** What was said on the first connection, once both sides have ended it. */
  readonly steps: Promise<readonly Step[]>;
}

/** Stands between one client and a service, passes every byte as it is, and notes who said what when. */
export async function record(servicePort: number): Promise<Recorder> {
  const steps: Step[] = [];
  const server = createServer({ allowHalfOpen: true, noDelay: true });
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  const ended = new Promise<readonly Step[]>((resolve) => {
    server.once('connection', (client) => {
      server.close(() => resolve(steps));
      const service = connect({ port: servicePort, host: '127.0.0.1', allowHalfOpen: true, noDelay: true });
      pass('client', client, service, steps);
      pass('service', service, client, steps);
    });
  });
  return { port: (server.address() as AddressInfo).port, steps: ended };
}

function pass(by: Step[0], from: Socket, to: Socket, steps: Step[]): void {
  from.on('data', (chunk: Buffer) => {
    steps.push([by, chunk.toString('latin1')]);
    to.write(chunk);
  });
  from.on('end', () => {
    steps.push([by, null]);
    to.end();
  });
  from.on('error', () => to.destroy());
  from.on('close', () => to.end());
}
