/** `getBuiltinModule` is used because an import would also load fetch and WebSocket, which costs 15 ms and 13 MB. */
const http = process.getBuiltinModule('node:http');

/**
 * Interns the names of the HTTP methods. Unlike a slice of the request's head, the value compares quickly and does not
 * keep the head in memory.
 */
export const METHODS: ReadonlyMap<string, string> = new Map(http.METHODS.map((method) => [method, method]));

/** Methods that may be retried when it is unknown whether the first attempt arrived (RFC 9110, 9.2.2). */
export const IDEMPOTENT: ReadonlySet<string> = new Set(['GET', 'HEAD', 'OPTIONS', 'TRACE', 'PUT', 'DELETE']);

/** Methods that only read (RFC 9110, 9.2.1). */
export const SAFE: ReadonlySet<string> = new Set(['GET', 'HEAD', 'OPTIONS', 'TRACE']);

/** Methods for which a body has no meaning (RFC 9110, 9.3). */
export const BODILESS: ReadonlySet<string> = new Set(['GET', 'HEAD', 'DELETE', 'OPTIONS', 'TRACE']);

/** A status line with the standard reason phrase, for a response that has none. */
export const statusLine = (status: number): string => `HTTP/1.1 ${status} ${http.STATUS_CODES[status] ?? ''}\r\n`;
