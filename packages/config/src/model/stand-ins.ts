// How the router tells the kernel which client a connection to a container is for (D5). Pure.
//
// A program can only connect from one of the machine's own addresses. So the machine takes a reserved range as its
// own, and the router connects from a stand-in there: the stand-in has the client's low 26 bits, and the packet's DSCP
// field has the high six. Source NAT joins the two again.

export const STAND_IN_RANGE = '248.0.0.0/6';
const STAND_IN_OCTET = 248;

/** The router connects from stand-ins to a route's member that has this in the place of an activation. */
export const TRANSPARENT_MEMBER = 'transparent-port';

export interface StandInSource {
  readonly address: string;
  /** The IP header's byte, whose high six bits are the DSCP field. */
  readonly typeOfService: number;
}

/** `client` is an IPv4 address. */
export function standInFor(client: string): StandInSource {
  const [first = 0, ...rest] = client.split('.').map(Number);
  return { address: [STAND_IN_OCTET | (first & 0b11), ...rest].join('.'), typeOfService: first & ~0b11 };
}
