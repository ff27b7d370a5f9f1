export default "search @VERSION@";
