/** gRPC says how a call ended in fields of its own, and its clients read no other body than its messages. */
export const isGrpc = (contentType: string | null | undefined): boolean =>
  /^application\/grpc(?:$|[+;])/.test(contentType ?? '');

const [DEADLINE_EXCEEDED, RESOURCE_EXHAUSTED, INTERNAL, UNAVAILABLE] = [4, 8, 13, 14];

const BY_HTTP_STATUS: Readonly<Record<number, number>> = {
  408: DEADLINE_EXCEEDED,
  413: RESOURCE_EXHAUSTED,
  421: UNAVAILABLE,
  431: RESOURCE_EXHAUSTED,
  502: UNAVAILABLE,
  503: UNAVAILABLE,
  504: DEADLINE_EXCEEDED,
};

/** The field lines that end a call which the router would otherwise answer with this status. */
export const grpcStatusLines = (httpStatus: number, message: string): string =>
  `grpc-status: ${BY_HTTP_STATUS[httpStatus] ?? INTERNAL}\r\ngrpc-message: ${encodeURI(message)}\r\n`;
