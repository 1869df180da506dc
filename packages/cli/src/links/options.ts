import type { ChangeLinksRequest } from '@idunn/client';
import { InvalidArgumentError, Option } from 'commander';
import { collect } from '../program/arguments.ts';

export type WantedLink = NonNullable<ChangeLinksRequest['add']>[number];

/** The options of `up` that change the links of any service. */
export interface UpLinkOptions {
  readonly link?: readonly WantedLink[];
  readonly unlink?: readonly string[];
}

function link(text: string, earlier: readonly WantedLink[] = []): readonly WantedLink[] {
  const [, name, service, port] = /^(?:([\w.-]+)=)?([a-z0-9][\w.-]*)(?::([1-9]\d{0,4}))?$/.exec(text) ?? [];
  if (service === undefined || Number(port) > 65_535 || (name !== undefined && port === undefined))
    throw new InvalidArgumentError('Give SERVICE, SERVICE:PORT or NAME=SERVICE:PORT, such as cache=shop-redis:6379.');
  return [...earlier, { service, ...(name && { name }), ...(port && { port: Number(port) }) }];
}

export const linkOptions = (): readonly Option[] =>
  [
    new Option(
      '--link <[name=]service[:port]>',
      'start after this service; with a port, reach it at name:port',
    ).argParser(link),
    new Option('--unlink <name>', 'remove this link').argParser(collect),
  ].map((option) => option.conflicts('at').helpGroup('Links to other services, from now on; each may be repeated:'));
