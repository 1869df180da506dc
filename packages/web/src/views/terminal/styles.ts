// xterm.js writes style elements and attributes, which the content security policy blocks. The policy allows the same
// rules through the CSS object model, which injected markup cannot reach.

/**
 * Redirects the styles of new elements, until the returned function is called. This changes the page's own document,
 * because the rows and the scroll bar ignore the option `documentOverride`.
 */
export function redirectInlineStyles(): () => void {
  const sheets = new Set<CSSStyleSheet>();
  const create: (tag: string) => HTMLElement = document.createElement.bind(document);

  function createElement(tag: string): HTMLElement {
    if (tag === 'span') return Object.assign(create(tag), { setAttribute });
    if (tag !== 'style') return create(tag);
    const sheet = new CSSStyleSheet();
    sheets.add(sheet);
    document.adoptedStyleSheets.push(sheet);
    return Object.defineProperty(create('template'), 'textContent', {
      set(css: string) {
        sheet.replaceSync(css);
      },
    });
  }

  Object.assign(document, { createElement });
  return () => {
    Reflect.deleteProperty(document, 'createElement');
    document.adoptedStyleSheets = document.adoptedStyleSheets.filter((sheet) => !sheets.has(sheet));
  };
}

function setAttribute(this: HTMLElement, name: string, value: string): void {
  if (name === 'style') this.style.cssText = value;
  else Element.prototype.setAttribute.call(this, name, value);
}
