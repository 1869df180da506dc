/** An import of `node:http` would load fetch and WebSocket with it, which costs 15 ms and 13 MB. */
const http = process.getBuiltinModule('node:http');

/** The methods in common use, each by itself: the value is a string that compares quickly and holds no head. */
export const METHODS: ReadonlyMap<string, string> = new Map(http.METHODS.map((method) => [method, method]));

/** Methods that may be sent again when nobody knows whether the first one arrived (RFC 9110, 9.2.2). */
export const IDEMPOTENT: ReadonlySet<string> = new Set(['GET', 'HEAD', 'OPTIONS', 'TRACE', 'PUT', 'DELETE']);

/** Methods for which a body has no meaning (RFC 9110, 9.3). */
export const BODILESS: ReadonlySet<string> = new Set(['GET', 'HEAD', 'DELETE', 'OPTIONS', 'TRACE']);

/** With the usual reason, for an answer that brings none. */
export const statusLine = (status: number): string => `HTTP/1.1 ${status} ${http.STATUS_CODES[status] ?? ''}\r\n`;
