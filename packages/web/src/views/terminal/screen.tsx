import '@xterm/xterm/css/xterm.css';
import { FitAddon } from '@xterm/addon-fit';
import { Terminal } from '@xterm/xterm';
import { useEffect, useRef } from 'react';
import { runShell, type ShellChoice, type ShellEnd } from './connection.ts';
import { redirectInlineStyles } from './styles.ts';

const THEME = { background: '#0d100f', foreground: '#e7ece9', cursor: '#5fd4bc', selectionBackground: '#2c5a51' };
/** The keys that get a button, because a phone's keyboard lacks them. */
const KEYS = { 'Ctrl-C': '\u0003', 'Ctrl-D': '\u0004', Tab: '\t', Esc: '\u001b', Up: '\u001b[A' };

interface ScreenProps {
  /** Each new object opens a new shell. */
  readonly choice: ShellChoice;
  readonly onStarted: () => void;
  readonly onEnd: (end: ShellEnd) => void;
}

/** Whether the browser handles a key instead of the terminal: the keys that copy, paste, or move the focus out. */
function isForBrowser({ key, ctrlKey, shiftKey, altKey }: KeyboardEvent, terminal: Terminal): boolean {
  if (key === 'Tab') return shiftKey;
  if (!ctrlKey || altKey || navigator.userAgent.includes('Mac')) return false;
  return key === 'v' || (key === 'c' && terminal.hasSelection());
}

export default function Screen({ choice, onStarted, onEnd }: ScreenProps) {
  const box = useRef<HTMLDivElement>(null);
  const shown = useRef<Terminal>(null);
  useEffect(() => {
    if (box.current === null) return undefined;
    const { fontFamily } = getComputedStyle(box.current);
    const options = { fontFamily, fontSize: 13, lineHeight: 1.2, scrollback: 5_000, minimumContrastRatio: 4.5 };
    const terminal = new Terminal({ ...options, theme: THEME });
    const fit = new FitAddon();
    terminal.loadAddon(fit);
    terminal.attachCustomKeyEventHandler((event) => !isForBrowser(event, terminal));
    const removeStyles = redirectInlineStyles();
    terminal.open(box.current);
    // Clear the selection after a copy, so that the next Ctrl-C interrupts again.
    terminal.element?.addEventListener('copy', () => terminal.clearSelection());
    // Stop the browser from also pasting into xterm's hidden field, where a long text freezes the page.
    terminal.textarea?.addEventListener('paste', (event) => event.preventDefault());
    const resizes = new ResizeObserver(() => fit.fit());
    resizes.observe(box.current);
    fit.fit();
    terminal.focus();
    box.current.closest('section')?.scrollIntoView({ block: 'nearest' });
    shown.current = terminal;

    const gone = new AbortController();
    // End the shell when the user leaves, because the browser may cache the page with its open connections.
    addEventListener('pagehide', () => gone.abort(), { signal: gone.signal });
    void runShell(terminal, choice, onStarted, gone.signal).then((end) => {
      if (shown.current !== terminal) return undefined;
      terminal.options.disableStdin = true;
      return onEnd(end);
    });
    return () => {
      shown.current = null;
      gone.abort();
      resizes.disconnect();
      terminal.dispose();
      removeStyles();
    };
  }, [choice]);

  function press(keys: string): void {
    shown.current?.input(keys);
    shown.current?.focus();
  }
  return (
    <>
      <div className="terminal-frame" style={{ background: THEME.background }}>
        <div ref={box} className="mono" />
      </div>
      <div className="row terminal-keys">
        {Object.entries(KEYS).map(([name, keys]) => (
          <button key={name} type="button" className="small" onClick={() => press(keys)}>
            {name}
          </button>
        ))}
      </div>
    </>
  );
}
