lock
rm -rf $stage $new_binary
