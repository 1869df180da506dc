export interface SshHost {
  readonly url: string;
  readonly user: string | null;
  /** A host name, an address, or an alias of the user's ssh configuration. */
  readonly name: string;
  readonly port: string | null;
  /** `ssh+sudo://`: logs in as the user, and runs the bridge as root. */
  readonly sudo: boolean;
}

/** Allows nothing that ssh could parse as an option, or that a `ProxyCommand` would pass to a shell. */
const HOST_URL = /^ssh(\+sudo)?:\/\/(?:(\w[\w.@-]*)@)?(?:(\w[\w.-]*)|\[([\da-f:.]+)\])(?::([1-9]\d{0,4}))?\/?$/i;

export const HOST_FORM =
  'Give USER@SERVER or ssh[+sudo]://[USER@]SERVER[:PORT]; --fleet names a directory on the server.';

/** Parses an ssh address. `USER@SERVER` means the server's root fleet, so any user but root goes through sudo. */
export function hostOf(text: string): SshHost | null {
  const shorthand = /^\s*([^/@]+)@[^/]+$/.exec(text);
  const url = shorthand === null ? text : `ssh${shorthand[1] === 'root' ? '' : '+sudo'}://${text.trim()}`;
  const [matched, sudo, user = null, name, address, port = null] = HOST_URL.exec(url.trim()) ?? [];
  if (matched === undefined || Number(port) > 65_535) return null;
  return { url: matched.replace(/\/$/, ''), user, name: name ?? address ?? '', port, sudo: sudo !== undefined };
}

export const withoutSudo = (host: SshHost): SshHost => ({ ...host, url: host.url.replace(/\+sudo/i, ''), sudo: false });

/** Makes a server path that begins with `~` relative to the login's home, because no shell expands it there. */
export const fromHome = (path: string): string => path.replace(/^~(?=\/|$)/, '.');

/** The ssh arguments that select the server. */
export const destinationOf = ({ user, name, port }: SshHost, configuration: string | null): string[] => [
  ...(configuration === null ? [] : ['-F', configuration]),
  ...(port === null ? [] : ['-p', port]),
  user === null ? name : `${user}@${name}`,
];
