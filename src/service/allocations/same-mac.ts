export { findSameMac } from '../../pool/decide/mac.ts';
