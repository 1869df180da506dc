import { Component, type ReactNode } from 'react';

/** Keeps the navigation usable if a view fails, as when an upgrade has removed the old views' files. */
export class Boundary extends Component<{ readonly children: ReactNode }, { readonly error: string | null }> {
  override state = { error: null };

  static getDerivedStateFromError(error: unknown) {
    return { error: String(error) };
  }

  override render() {
    if (this.state.error === null) return this.props.children;
    return (
      <div className="notice bad" role="alert">
        <h1>This view could not be shown</h1>
        <p>The daemon may be away, or may have been upgraded since the page was loaded.</p>
        <pre>{this.state.error}</pre>
        <button type="button" onClick={() => location.reload()}>
          Load the page again
        </button>
      </div>
    );
  }
}
