const PLAIN_HEADERS = new Set(
  `cache-control content-type forwarded host hx-request origin pragma priority user-agent via x-forwarded-for
  x-forwarded-host x-forwarded-port x-forwarded-prefix x-forwarded-proto x-real-ip x-requested-with`.split(/\s+/),
);

/** Whether a request's header is known to hold no credential. Any other header may. */
export const isPlainHeader = (name: string): boolean =>
  PLAIN_HEADERS.has(name.toLowerCase()) || /^(?:accept(?:-|$)|sec-(?:ch|fetch)-)/i.test(name);
