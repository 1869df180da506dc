/** What the daemon asks of the file server on its control socket. */
export interface FileServerProtocol {
  readonly asks: {
    readonly hello: object;
    /** Serves a link on the target's port, which stays the same while the server runs. `prefixes` are stripped. */
    readonly serve: { readonly target: string; readonly link: string; readonly prefixes?: readonly string[] };
    /** Whether the server's user can read a release and traverse the path to its link. */
    readonly reach: { readonly directory: string; readonly link: string };
    readonly forget: { readonly target: string };
    readonly stop: object;
  };
  readonly answers: {
    /** `activation` identifies this one process, and is never revealed to a route's clients. */
    readonly hello: { readonly pid: number; readonly build: string; readonly activation: string };
    readonly serve: { readonly port: number; readonly activation: string };
    readonly reach: 'reached';
    readonly forget: 'forgotten';
    readonly stop: 'stopping';
  };
  readonly notice: object;
}

export const ACTIVATION_PREFIX = 'files';

export const isFileServer = (activation: string): boolean => activation.startsWith(`${ACTIVATION_PREFIX}-`);

/**
 * The server answers this path with the id of the linked release. The status is 300, because an observation drops the
 * body of a 2xx response, and a proxy may replace the body of an error.
 */
export const OBSERVATION = { path: (activation: string): string => `/.idunn-${activation}`, status: 300 } as const;
