/** One connection. A failed statement throws. */
export interface Session {
  query<Row>(text: string, values?: readonly unknown[]): Promise<readonly Row[]>;
}

export interface ClosableSession extends Session {
  isOpen(): boolean;
  close(): Promise<void>;
}
