export default "help @VERSION@";
