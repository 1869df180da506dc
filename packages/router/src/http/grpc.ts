/** gRPC reports a call's result in its own fields, and its clients accept no body other than gRPC messages. */
export const isGrpc = (contentType: string | null | undefined): boolean =>
  /^application\/grpc(?:$|[+;])/.test(contentType ?? '');

const [DEADLINE_EXCEEDED, RESOURCE_EXHAUSTED, INTERNAL, UNAVAILABLE, UNAUTHENTICATED] = [4, 8, 13, 14, 16];

const BY_HTTP_STATUS: Readonly<Record<number, number>> = {
  401: UNAUTHENTICATED,
  408: DEADLINE_EXCEEDED,
  413: RESOURCE_EXHAUSTED,
  421: UNAVAILABLE,
  429: UNAVAILABLE,
  431: RESOURCE_EXHAUSTED,
  502: UNAVAILABLE,
  503: UNAVAILABLE,
  504: DEADLINE_EXCEEDED,
};

/** The gRPC status lines that the router sends in place of this HTTP status. */
export const grpcStatusLines = (httpStatus: number, message: string): string =>
  `grpc-status: ${BY_HTTP_STATUS[httpStatus] ?? INTERNAL}\r\ngrpc-message: ${encodeURI(message)}\r\n`;

/**
 * The statuses that gRPC's own mapping to HTTP turns into a 5xx: UNKNOWN (2), UNIMPLEMENTED (12), DATA_LOSS (15) and
 * the named ones.
 */
const OF_THE_SERVER: ReadonlySet<number> = new Set([2, 12, 15, DEADLINE_EXCEEDED, INTERNAL, UNAVAILABLE]);

/** How a call ended, by the field lines of its head and its trailers. */
export function callOutcome(lines: string): 'good' | 'clientErrors' | 'serverErrors' {
  const status = Number(/^grpc-status: *(\d+)/im.exec(lines)?.[1] ?? 0);
  return status === 0 ? 'good' : OF_THE_SERVER.has(status) ? 'serverErrors' : 'clientErrors';
}
