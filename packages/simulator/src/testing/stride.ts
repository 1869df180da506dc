/** `IDUNN_EVERY_POINT=1` asks for the wide form of each sweep. */
export const EVERY_POINT: boolean = process.env['IDUNN_EVERY_POINT'] === '1';
/** A narrow sweep tries one point in so many. Points come in pairs, before and after; an odd stride meets both. */
export const STRIDE: number = EVERY_POINT ? 1 : 3;
