// What Idunn adds to a copy's pages, so that nobody takes the copy for the live site, or leaves it unnoticed. Pure.

/** The daemon answers this path itself on each host of a copy. */
export const OWN_PATH = '/.idunn-look/';
const ACTIVE_EVERY_MS = 60_000;

/** Puts the mark first into a document. Returns a fragment of HTML as it is, unless the browser shows it alone. */
export function withMark(
  html: string,
  { isDocument, nonce }: { isDocument: boolean; nonce?: string | undefined },
): string {
  const start = /<head(?:\s[^>]*)?>/i.exec(html) ?? /<html(?:\s[^>]*)?>/i.exec(html) ?? /<!doctype[^>]*>/i.exec(html);
  if (start === null && !isDocument) return html;
  const at = start === null ? 0 : start.index + start[0].length;
  const tags =
    `<link id="idunn-look" rel="stylesheet" href="${OWN_PATH}mark.css"/>` +
    `<script src="${OWN_PATH}mark.js"${nonce === undefined ? '' : ` nonce="${nonce}"`}></script>`;
  // A script or style in which an address was replaced no longer has its digest.
  return html.slice(0, at) + tags + html.slice(at).replaceAll(/\sintegrity=(["']?)sha\d+-[^"'>]*?\1(?=[\s/>])/g, '');
}

/** Only a style draws the mark, so it stays when a script replaces the page's content, or scripts are off. */
export const markStyle = (title: string): string => `
html::before, html::after {
  all: initial !important;
  position: fixed !important;
  z-index: 2147483647 !important;
  pointer-events: none !important;
}
html::before { content: "" !important; inset: 0 !important; border: 5px solid #f59e0b !important; }
html::after {
  content: "${title} · not live · nothing that you do here is kept" var(--idunn-look-blocked, "") !important;
  inset: auto 0 0 !important;
  width: fit-content !important;
  max-width: 90vw !important;
  margin: auto !important;
  padding: 6px 16px !important;
  border-radius: 8px 8px 0 0 !important;
  background: #f59e0b !important;
  color: #1c1300 !important;
  font: 600 14px/1.3 system-ui, sans-serif !important;
  text-align: center !important;
}
`;

/** No policy can stop a navigation, so the script asks before one leaves the copy. */
export const markScript = (origins: readonly string[]): string => `(() => {
  const origins = ${JSON.stringify(origins)};
  const foreignHost = (address) => {
    const url = new URL(String(address).replace(/^ws/, 'http'), location.href);
    return /^https?:$/.test(url.protocol) && !origins.includes(url.origin) ? url.host : null;
  };

  let agreed = null;
  const mayOpen = (address) => {
    const host = foreignHost(address);
    if (host === null || address === agreed) return true;
    if (!confirm('This leaves the copy for ' + host + '. What you do there is real. Go on?')) return false;
    agreed = address;
    return true;
  };
  const guardLink = (event) => {
    const link = event.composedPath().find((node) => node instanceof HTMLAnchorElement && node.href);
    if (event.button > 1 || !link || mayOpen(link.href)) return;
    event.preventDefault();
    event.stopImmediatePropagation();
  };
  addEventListener('click', guardLink, true);
  addEventListener('auxclick', guardLink, true);
  window.navigation?.addEventListener('navigate', (event) => {
    if (event.cancelable && !event.formData && !mayOpen(event.destination.url)) event.preventDefault();
    agreed = null;
  });
  const open = window.open;
  window.open = (address = '', ...rest) => (mayOpen(address) ? open.call(window, address, ...rest) : null);

  let activeAt = -Infinity;
  const noteActivity = ({ timeStamp }) => {
    if (timeStamp - activeAt < ${ACTIVE_EVERY_MS}) return;
    activeAt = timeStamp;
    fetch('${OWN_PATH}active').catch(() => {});
  };
  for (const type of ['pointerdown', 'keydown', 'wheel']) addEventListener(type, noteActivity, true);

  if (top !== self) return document.getElementById('idunn-look')?.remove();
  addEventListener('securitypolicyviolation', ({ blockedURI }) => {
    const host = foreignHost(blockedURI);
    const note = JSON.stringify(' · a request to ' + host + ' was blocked');
    if (host !== null) document.documentElement.style.setProperty('--idunn-look-blocked', note);
  });
  const markTitle = () => {
    if (!document.title.includes('[COPY]')) document.title = '[COPY] ' + document.title;
  };
  addEventListener('DOMContentLoaded', () => {
    markTitle();
    new MutationObserver(markTitle).observe(document.head, { subtree: true, childList: true, characterData: true });
  });
})();
`;

const escapeHtml = (text: string): string => text.replaceAll(/[&<>"']/g, (sign) => `&#${sign.charCodeAt(0)};`);

/** A page of Idunn's own on a copy's host. */
export function noticePage(heading: string, text: string, link?: string): string {
  const anchor = link === undefined ? '' : `<p><a href="${escapeHtml(link)}">${escapeHtml(link)}</a></p>`;
  return `<!doctype html>
<meta charset="utf-8"><meta name="viewport" content="width=device-width"><title>[COPY] ${escapeHtml(heading)}</title>
<body style="font: 16px/1.5 system-ui, sans-serif; max-width: 36em; margin: 15vh auto; padding: 1em 2em;
  border: 5px solid #f59e0b; overflow-wrap: anywhere"><h1>${escapeHtml(heading)}</h1><p>${escapeHtml(text)}</p>${anchor}
`;
}
