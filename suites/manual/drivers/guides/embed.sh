# The programs start their own members.
rest
