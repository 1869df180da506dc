// xterm.js writes style elements and attributes, which the content security policy blocks. The policy allows the same
// rules through the CSS object model, which injected markup cannot reach.
import type { Terminal } from '@xterm/xterm';

/** Opens a terminal in `parent`. Returns the function that removes its style sheets. */
export function openWithoutInlineStyles(terminal: Terminal, parent: HTMLElement): () => void {
  const sheets = new Set<CSSStyleSheet>();
  const create: (tag: string) => HTMLElement = document.createElement.bind(document);

  function createElement(tag: string): HTMLElement {
    if (tag === 'span') return Object.assign(create(tag), { setAttribute });
    if (tag !== 'style') return create(tag);
    const sheet = new CSSStyleSheet();
    sheets.add(sheet);
    document.adoptedStyleSheets.push(sheet);
    return Object.defineProperty(create('template'), 'textContent', { set: (css: string) => sheet.replaceSync(css) });
  }

  terminal.options.documentOverride = new Proxy(document, {
    get(real, name): unknown {
      const value: unknown = name === 'createElement' ? createElement : Reflect.get(real, name);
      return typeof value === 'function' ? value.bind(real) : value;
    },
  });
  // The scroll bar ignores `documentOverride`. It creates its style element during `open`.
  Object.assign(document, { createElement });
  try {
    terminal.open(parent);
  } finally {
    Reflect.deleteProperty(document, 'createElement');
  }
  return () => {
    document.adoptedStyleSheets = document.adoptedStyleSheets.filter((sheet) => !sheets.has(sheet));
  };
}

function setAttribute(this: HTMLElement, name: string, value: string): void {
  if (name === 'style') this.style.cssText = value;
  else Element.prototype.setAttribute.call(this, name, value);
}
