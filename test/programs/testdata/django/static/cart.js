export default "cart @VERSION@";
